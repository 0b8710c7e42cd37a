import * as node from "./metrics.js";
import * as web from "./metrics.web.js";

async function scrape({ Counter, exponentialBuckets, Gauge, Histogram, Registry }: typeof node): Promise<string[]> {
  const registry = new Registry();
  const plain = { help: "One\\two\nthree", registers: [registry] };
  const labelled = { ...plain, labelNames: ["verb", "code"] };
  const buckets = exponentialBuckets(0.001, 3, 8);
  const starts = new Counter({ ...plain, name: "starts_total" });
  const requests = new Counter({ ...labelled, name: "requests_total" });
  const depth = new Gauge({ ...plain, name: "depth" });
  const open = new Gauge({ ...labelled, name: "open" });
  const waits = new Histogram({ ...plain, name: "wait_seconds", buckets });
  const durations = new Histogram({ ...labelled, name: "duration_seconds", buckets });
  let scrapes = 0;
  new Gauge({
    ...labelled,
    name: "collected",
    collect() {
      this.reset();
      this.set({ code: ++scrapes }, 2);
    },
  });
  const before = await registry.metrics();
  starts.inc();
  starts.inc(3);
  depth.set(5);
  depth.dec(2);
  for (const labels of [{ verb: "GET", code: 200 }, { code: 200, verb: "GET" }, { verb: 'a"\\\n' }]) {
    requests.inc(labels);
    open.inc(labels, 3);
    open.dec(labels);
    for (const seconds of [0, 0.001, 0.5, 100]) {
      waits.observe(seconds);
      durations.observe(labels, seconds);
    }
  }
  return [registry.contentType, before, await registry.metrics()];
}

it("gives the same exposition as prom-client", async () => {
  expect(Object.keys(web)).toEqual(Object.keys(node));
  expect(await scrape(web as unknown as typeof node)).toEqual(await scrape(node));
});

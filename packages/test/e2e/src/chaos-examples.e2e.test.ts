// examples/chaos on Debian's Redis, PostgreSQL, etcd and nginx; then the way from a failure to its cause.
// @jest-quiet: the examples' verdicts depend on their timeouts.
import { readFileSync, writeFileSync } from "node:fs";
import { Browser } from "./browser.js";
import { describeLab, eventually, type Lab, repository } from "./lab.js";
import { readPage } from "./page.js";
import { Reader } from "./reader.js";

describeLab("the chaos examples", () => {
  let reader: Reader;
  let lab: Lab;
  const runExample = async (name: string) => {
    const report = `${reader.folder}/${name.replace("/", "-")}`;
    const flags = ["--seed", "2", "--report", `${report}.json`, "--report", `${report}.html`];
    const { stdout, stderr } = await lab.lenj("experiment", "run", `${repository}examples/chaos/${name}.yaml`, ...flags);
    expect(stderr).toBe("");
    return {
      stdout,
      lines: stdout.match(/(BROKEN|UNPROVEN).*|^(PASSED|FAILED|INCONCLUSIVE)/gm),
      ...JSON.parse(readFileSync(`${report}.json`, "utf8")),
    };
  };
  const failsWith = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern), "FAILED"];

  beforeAll(async () => {
    reader = new Reader();
    reader.timeoutMs = 360_000; // A shrink starts its fork four times.
    lab = await reader.bringUp(["lenj up --compact"], "--nodes 1");
    for (const name of ["redis", "postgres", "etcd", "web"])
      await reader.type("sh examples/chaos/image.sh redis > redis.tar && lenj image load redis.tar", { redis: name });
  }, 400_000);
  afterAll(() => reader.close(), 120_000);

  // Each has its own namespace, and they mostly wait.
  it("lose acknowledged writes with Sentinel and asynchronous replication, and none with synchronous replication", async () => {
    const [redis, lossy, safe] = await Promise.all(["redis/partition", "postgres/async", "postgres/sync"].map(runExample));
    expect(redis.lines).toEqual(failsWith(/client redis: \d+ lost write/));
    expect(lossy.lines).toEqual(failsWith(/client postgres: \d+ lost write/));
    expect(safe.lines).toEqual(["PASSED"]);
    for (const {
      clients: [{ lostWrites, acknowledged }],
    } of [redis, lossy])
      expect(lostWrites.length).toBeLessThan(acknowledged);
    expect(await reader.type("lenj experiment compare")).toMatch(/^client postgres: consistency .*(lost write|linearizable)/m);
  }, 400_000);

  it("see stale reads only with serializable reads, and dropped requests only without a preStop hook", async () => {
    const [linearizable, serializable] = await Promise.all(["etcd/linearizable", "etcd/serializable"].map(runExample));
    // All four at once would saturate two cores.
    const [hook, noHook] = await Promise.all(["web/with-hook", "web/without-hook"].map(runExample));
    expect(linearizable).toMatchObject({ lines: ["PASSED"], faultsInjected: 5, clients: [{ consistency: "linearizable" }] });
    expect(serializable.lines).toEqual(failsWith(/client etcd: \d+ stale read/));
    expect(hook.stdout).not.toContain("BROKEN"); // If this fails, it shows the timeline.
    expect(hook.lines).toEqual(["PASSED"]);
    expect(noHook.lines).toEqual(failsWith(/\d+ of \d+ requests to \S+ failed/));
  }, 400_000);

  it("have a report that draws its plots and loads nothing", async () => {
    const browser = await Browser.open(`file://${reader.folder}/etcd-serializable.html`);
    try {
      await eventually("both plots", async () => /median.*succeeded/.test(await browser.text(".u-legend")));
      const painted =
        "[...document.querySelectorAll('canvas')].filter((c) => c.getContext('2d').getImageData(0, 0, c.width, c.height).data.some(Boolean))";
      const lanes = (await browser.text("h3")).match(/Client etcd: \w+/g) ?? [];
      expect(lanes).toEqual(expect.arrayContaining(["Client etcd: read", "Client etcd: write"]));
      await eventually("two plots for each kind", async () => (await browser.evaluate(`${painted}.length`)) === 2 * lanes.length);
      expect(await browser.text("tr.violation")).toMatch(/reader-\dread/);
      expect([browser.errors, await browser.evaluate("performance.getEntriesByType('resource').length")]).toEqual([[], 0]);
    } finally {
      await browser.close();
    }
  }, 120_000);

  it("are described by pages whose files are valid", async () => {
    const files = ["experiments", "consistency", "power-loss"].flatMap((name) => [...readPage(`docs/how-to/${name}.md`).files]);
    for (const [name, text] of files) writeFileSync(`${reader.folder}/${name}`, text);
    const valid = await reader.type("lenj experiment validate mine.yaml", { "mine.yaml": "*.yaml" });
    expect(valid.match(/is valid/g)).toHaveLength(files.filter(([name]) => name.endsWith(".yaml")).length);
    expect(await reader.type("lenj schema experiment > experiment.schema.json", {}, "cat experiment.schema.json")).toContain(
      '"Lenj experiment"',
    );
    await reader.type("python3 counter.py < /dev/null > history.jsonl");
    expect(await reader.type("lenj experiment check-history history.jsonl --model counter")).toContain("PASSED");
  }, 120_000);

  it("shrink to the one fault that matters, from a snapshot each time", async () => {
    const chaos =
      "{ apiVersion: chaos-mesh.org/v1alpha1, kind: PodChaos, metadata: { name: a }, spec: { action: pod-kill, mode: one, selector: { labelSelectors: { run: etcd } } } }";
    writeFileSync(
      `${reader.folder}/fragile.yaml`,
      `name: A bare pod is not replaced
namespace: fragile
duration: 1s
setup:
  - run: |
      kubectl -n fragile run etcd --image lenj.local/chaos/etcd:1 --port 2379 --expose --overrides '{"spec":{"terminationGracePeriodSeconds":0}}' \\
        -- etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd:2379 && kubectl create configmap once
probes:
  - { name: health, phases: before, grpc: "etcd:2379" }
  - { name: exists, phases: during, object: pod/etcd, cel: "true", every: 200ms }
faults: [{ at: 0, loss: node-1, percent: 0.01% }]
random: { every: 1s, choose: [{ chaos: ${chaos} }] }
expect: { healedWithin: 1s }`,
    );
    expect((await lab.lenj("experiment", "run", `${reader.folder}/fragile.yaml`)).stdout).toContain("checks of probe exists failed");
    await expect(reader.type("lenj experiment judge --report report.html")).rejects.toThrow("FAILED: A bare pod");
    // Without a rewind, the second attempt could not create it.
    await lab.must(["delete", "configmap", "once"]);
    expect(await reader.type("lenj experiment shrink")).toMatch(
      /needs 1 of 2 faults:\n +0.0 s {2}PodChaos pod\/etcd\n(.*\n)?Wrote fragile.shrunk.yaml/,
    );
    expect(readFileSync(`${reader.folder}/fragile.shrunk.yaml`, "utf8")).not.toMatch(/loss|random/);
    expect(await lab.mustLenj("snapshot", "list")).toContain("No snapshots");
    expect((await lab.kubectl(["get", "configmap", "once"])).stderr).toContain("not found");
  }, 400_000);
}, ["redis", "postgres", "etcd", "nginx", "chromium", "python"]);

import { judgeClient } from "./clients.js";
import { Findings } from "./findings.js";
import { judgeSeries } from "./series.js";

// Two calls a second, of which "s" are slow. The fault and the run end at 4 s.
it.each([
  ["slow calls after the end", "......xxxxxxxxssssssss", "FAILED"],
  ["quick calls after the end", "..ssssssss......................", "FAILED"],
  ["a few slow calls to the very end", "............sssss", "INCONCLUSIVE"],
  ["slow calls that pass", "......ssss.......", "PASSED"],
  ["one slow call at the end", "........s", "PASSED"],
])("judges the latency of %s", (_, text, expected) => {
  const calls = [...text].map((letter, index) => ({
    atMs: 500 * index,
    tookMs: letter === "s" ? 300 : 5,
    ...(letter === "x" && { error: "x" }),
  }));
  const found = new Findings();
  const disturbances = { spans: [{ name: "f", fromMs: 1_000, untilMs: 4_000 }], firstMs: 1_000, countedUntilMs: 6_000 };
  judgeSeries({ name: "p", calls }, "probe", { latencyMsMax: { p50: 100 } }, found, disturbances);
  expect(found.violations.length > 0 ? "FAILED" : found.inconclusive.length > 0 ? "INCONCLUSIVE" : "PASSED").toBe(expected);
});

it.each([
  [9_005, 0],
  [9_500, 1],
])("leaves out a client's slow final read, but not an add after the end that lasts until %d ms", (endMs, count) => {
  const steps = [
    ["add", 1],
    ["add", 2],
    ["read", [1, 2]],
  ];
  const lines = steps.flatMap(([f, value]) => ["invoke", "ok"].map((type) => JSON.stringify({ type, f, value })));
  const client = { name: "c", model: "set", lines, timesMs: [0, 5, 9_000, endMs, 10_000, 10_900] } as const;
  const found = new Findings();
  judgeClient(client, { latencyMsMax: { p99: 100 } }, found, { spans: [], firstMs: 1_000, countedUntilMs: 6_000 }, () => false);
  expect(found.violations).toHaveLength(count);
});

it.each([
  [1_200, ["why 5 of the last 5 checks of probe p still took over 250 ms, against 20 ms at first (no `latency` bound)"]],
  [200, []],
])("notes a lasting slowdown to %d ms without a bound", (laterMs, notChecked) => {
  const calls = Array.from({ length: 16 }, (_, index) => ({ atMs: 500 * index, tookMs: index < 4 ? 20 : laterMs }));
  const found = new Findings();
  judgeSeries({ name: "p", calls }, "probe", {}, found, { spans: [{ name: "f", fromMs: 2_000, untilMs: 4_000 }], firstMs: 2_000 });
  expect(found).toMatchObject({ notChecked, inconclusive: [], violations: [] });
});

it.each([
  [1, []],
  [10, [expect.stringContaining("those over 100 ms filled 50% of the run")]],
])("notes the time of %d slow operations that a client's percentile hides", (slow, expected) => {
  const quick = Array.from({ length: 1_000 }, (_, index) => ({ atMs: 10 * index, tookMs: 5 }));
  const calls = [...quick, ...Array.from({ length: slow }, (_, index) => ({ atMs: 10_000 + 1_000 * index, tookMs: 1_000 }))];
  const found = new Findings();
  judgeSeries({ name: "c", calls }, "client", { latencyMsMax: { p95: 100 } }, found, { spans: [], firstMs: 10_000 });
  expect([found.violations, found.notChecked]).toEqual([[], expected]);
});

it.each([
  [3, { error: "no response within 0.2 s", isTimeout: true }, 1],
  [1, { error: "no response within 0.2 s", isTimeout: true }, 0],
  [3, { error: "connection reset", isUnknown: true }, 0],
])("doubts a p99 above the time of %d calls with %j: %d", (count, failure, doubts) => {
  const calls = Array.from({ length: 200 }, (_, at) => ({ atMs: 10 * at, tookMs: 200, ...(at < count && failure) }));
  const found = new Findings();
  judgeSeries({ name: "c", calls }, "client", { latencyMsMax: { p99: 500 } }, found, { spans: [], firstMs: 0 });
  expect(found.inconclusive.filter((text) => text.includes("timed out before 500 ms"))).toHaveLength(doubts);
});

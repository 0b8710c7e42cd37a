// What a run could not observe makes it INCONCLUSIVE, and never FAILED.
import { type Problem, unhealthy } from "../problems.js";
import type { ExperimentRecord, FaultRecord } from "../record.js";
import { judge } from "./judge.js";

const healthy = {
  endedMs: 10_000,
  healedMs: 10_000,
  recoveryWaitMs: 3_000,
  problems: [],
  timeline: [],
  requests: [],
  faultsMissed: [],
  workloadsSkipped: [],
} as unknown as ExperimentRecord;

it.each<[Problem[], number, string]>([
  [[unhealthy("pod a/b has 0 of 1 pods Ready")], 3_000, "FAILED"],
  [[unhealthy("pod a/b has 0 of 1 pods Ready")], 60_000, "INCONCLUSIVE"],
  [
    [
      { code: "client-silent", name: "c" },
      { code: "probe-unreachable", name: "p" },
    ],
    3_000,
    "INCONCLUSIVE",
  ],
  [[{ code: "unhealthy-before", text: "pod a/b has 0 of 1 pods Ready" }], 3_000, "INCONCLUSIVE"],
  [[{ code: "probe-unreachable", name: "p" }, unhealthy("pod a/b has 0 of 1 pods Ready")], 3_000, "FAILED"],
])("judges the problems %j after 3 s, with %d ms allowed, as %s", (problems, healedWithinMs, result) => {
  expect(judge({ ...healthy, healedMs: undefined, problems }, { healedWithinMs }).result).toBe(result);
});

it.each([
  ["apiserver-1", true, "INCONCLUSIVE"],
  ["apiserver-1", false, "FAILED"],
  ["pod/a/b", true, "FAILED"],
])("judges a slow check during a pause of %s, in a pod: %s, as %s", (target, isInPod, result) => {
  const observed = [{ fault: { type: "pause", target } } as const];
  const fault: FaultRecord = {
    name: "f",
    key: "pause",
    path: ["faults", 0],
    atMs: 1_000,
    seed: 1,
    fromMs: 1_000,
    untilMs: 8_000,
    observed,
  };
  const calls = Array.from({ length: 11 }, (_, at) => ({ atMs: at * 1_000, tookMs: at >= 1 && at < 8 ? 8_100 - at * 1_000 : 100 }));
  const timeline = [{ atMs: 1_000, subject: target, text: "paused", isFault: true }];
  const record = { ...healthy, timeline, faults: [fault], probes: [{ name: "p", everyMs: 1_000, isInPod, calls }] };
  expect(judge(record, { healedWithinMs: 3_000, named: { "probe p": { recoveryMsMax: 5_000 } } }).result).toBe(result);
});

it.each([
  ["apiserver-1", true, "INCONCLUSIVE"],
  ["node-1/kubelet", true, "INCONCLUSIVE"],
  ["apiserver-1", false, "FAILED"],
  ["node-1", true, "FAILED"],
])("judges a client whose lines stop during a pause of %s, in a pod: %s, as %s", (target, isInPod, result) => {
  const observed = [{ fault: { type: "pause", target } } as const];
  const fault: FaultRecord = { name: "f", key: "pause", path: [], atMs: 1_000, seed: 1, fromMs: 1_000, untilMs: 8_000, observed };
  const operations = [{ f: "add", value: 1 }, ...Array.from({ length: 3 }, () => ({ f: "read", value: 1 }))];
  const lines = operations.flatMap((operation) => ["invoke", "ok"].map((type) => JSON.stringify({ type, ...operation })));
  const client = { name: "c", model: "counter", isInPod, lines, timesMs: [0, 5, 10, 15, 990, 8_010, 8_020, 8_030] } as const;
  const timeline = [{ atMs: 1_000, subject: target, text: "paused", isFault: true }];
  const record = { ...healthy, timeline, faults: [fault], clients: [client] };
  expect(judge(record, { healedWithinMs: 3_000, named: { "client c": { recoveryMsMax: 5_000 } } }).result).toBe(result);
});

it.each([
  [100, "pod/a/b", "INCONCLUSIVE"],
  [50, "pod/a/b", "FAILED"],
  [100, "store-1", "FAILED"],
])("judges an API that stays down, with CPUs %d%% busy and a kill of %s, as %s", (hostBusyPercent, target, result) => {
  const faults = [{ name: "f", path: [], fromMs: 0, untilMs: 1, observed: [{ fault: { type: "kill", target } }] }] as never;
  const timeline = [{ atMs: 1_000, subject: "api", text: "stopped responding", code: "api-down" as const, isFault: false }];
  const record = {
    ...healthy,
    healedMs: undefined,
    problems: [unhealthy("the api-server is not responding")],
    hostBusyPercent,
    faults,
    timeline,
  };
  expect(judge(record, { healedWithinMs: 3_000 }).result).toBe(result);
});

it.each([
  [{ availabilityPercentMin: 99 }, "INCONCLUSIVE"],
  [{ availabilityPercentMin: 40 }, "PASSED"],
  [{ availabilityPercentMin: 99, recoveryMsMax: 7_000 }, "PASSED"],
  [{ availabilityPercentMin: 99, recoveryMsMax: 2_000 }, "FAILED"],
  [{}, "PASSED"],
])("judges a client whose one operation blocks for half of the run, with the bounds %j, as %s", (bounds, result) => {
  const operations = [{ f: "add", value: 1 }, ...Array.from({ length: 3 }, () => ({ f: "read", value: 1 }))];
  const lines = operations.flatMap((operation) => ["invoke", "ok"].map((type) => JSON.stringify({ type, ...operation })));
  const client = { name: "c", model: "counter", lines, timesMs: [0, 5, 10, 15, 990, 7_000, 7_020, 7_030] } as const;
  expect(judge({ ...healthy, clients: [client] }, { healedWithinMs: 3_000, named: { "client c": bounds } }).result).toBe(result);
});

it("names every fault as a possible cause of a failure to recover", () => {
  const timeline = [2_000, 6_000].map((atMs) => ({ atMs, subject: "pod/a", text: "paused", isFault: true }));
  const { violations } = judge(
    { ...healthy, timeline, healedMs: undefined, problems: [unhealthy("pod a is not Ready")] },
    { healedWithinMs: 3_000 },
  );
  expect(violations.map(({ causes }) => causes)).toEqual([timeline]);
});

it.each([
  [undefined, "FAILED"],
  [19_000, "INCONCLUSIVE"],
])("judges a failed request during a fault with the overrun %j as %s", (overrunMs, result) => {
  const faults = [{ name: "f", key: "pause", path: [], fromMs: 1_000, untilMs: 22_000, overrunMs }];
  const calls = [
    { atMs: 0, tookMs: 1 },
    { atMs: 2_000, tookMs: 1, error: "refused" },
  ];
  const record = { ...healthy, faults, requests: [{ name: "web", calls }] } as never;
  expect(judge(record, { healedWithinMs: 3_000, failedRequestsMax: 0 }).result).toBe(result);
});

it.each<[Problem, number, string]>([
  [{ code: "intermittent", name: "requests", failed: 9, calls: 30 }, 10, "INCONCLUSIVE"],
  [{ code: "intermittent", name: "requests", failed: 9, calls: 30 }, 2, "FAILED"],
  [{ code: "workload-gone", name: "pod a/b" }, 10, "FAILED"],
])("judges %j beside %d short stalls as %s", (problem, length, result) => {
  const stalls = Array.from({ length }, (_, at) => ({ fromMs: 10_000 + 200 * at, untilMs: 10_050 + 200 * at }));
  expect(judge({ ...healthy, healedMs: undefined, problems: [problem], stalls }, { healedWithinMs: 3_000 }).result).toBe(result);
});

import type { ExperimentRecord, RequestRecord } from "../record.js";
import { judge } from "./judge.js";

const base = {
  seed: 1,
  startedAt: "",
  faultsInjected: 0,
  faultsMissed: [],
  workloadsChecked: 1,
  workloadsSkipped: [],
  timeline: [],
  problems: [],
};
const timeout = (tookMs: number) => ({ tookMs, error: "no response", isTimeout: true });
const resultOf = (stallMs: number, seen: Partial<ExperimentRecord>, bounds: object): string => {
  const stalls = stallMs > 0 ? [{ fromMs: 5_000, untilMs: 5_000 + stallMs }] : [];
  return judge({ ...base, requests: [], endedMs: 10_000, healedMs: 10_000, stalls, ...seen }, { healedWithinMs: 60_000, ...bounds }).result;
};

// One request begins with the stall, and none during it.
it.each<[string, number, Partial<RequestRecord>, object, string]>([
  ["a short stall within the bounds", 500, { tookMs: 502 }, { failedRequestsMax: 0 }, "PASSED"],
  ["a delay by a stall", 90, { tookMs: 92 }, { latencyMsMax: { p99: 50 } }, "INCONCLUSIVE"],
  ["a delay beyond a stall", 90, { tookMs: 200 }, { latencyMsMax: { p99: 50 } }, "FAILED"],
  ["a timeout by a stall", 500, timeout(501), { failedRequestsMax: 0 }, "INCONCLUSIVE"],
  ["a timeout beyond a stall", 500, timeout(2_000), { failedRequestsMax: 0 }, "FAILED"],
  ["an error during a stall", 500, { tookMs: 501, error: "status 500" }, { failedRequestsMax: 0 }, "FAILED"],
  ["an outage that a stall prolongs", 800, { error: "status 500" }, { recoveryMsMax: 500 }, "INCONCLUSIVE"],
  ["a stall that can hide a slow recovery", 1_500, {}, { recoveryMsMax: 1_000 }, "INCONCLUSIVE"],
  ["a suspension", 4_000, {}, { failedRequestsMax: 0 }, "INCONCLUSIVE"],
])("judges %s", (_, stallMs, call, bounds, result) => {
  const calls = Array.from({ length: 100 }, (_, at) => ({ atMs: at * 100, tookMs: 2, ...(at === 50 && call) })).filter(
    ({ atMs }) => atMs <= 5_000 || atMs >= 5_000 + stallMs,
  );
  expect(resultOf(stallMs, { requests: [{ name: "web", everyMs: 100, calls }] }, bounds)).toBe(result);
});

it.each([
  [0, 1, "FAILED"],
  [500, 1, "INCONCLUSIVE"],
  [4_000, 0, "FAILED"],
])("judges a client that timed out in a stall of %d ms, and then read %d of one acknowledged add", (stallMs, value, result) => {
  const add = { type: "invoke", f: "add", value: 1 };
  const lines = [add, { type: "ok" }, add, { type: "unknown" }, { type: "invoke", f: "read" }, { type: "ok", value }];
  const timesMs = [1, 2, 5_501, 5_502, 9_500, 9_501];
  const clients = [{ name: "db", model: "counter" as const, lines: lines.map((line) => JSON.stringify(line)), timesMs }];
  expect(resultOf(stallMs, { clients }, { named: { "client db": { availabilityPercentMin: 100 } } })).toBe(result);
});

it.each([
  [50, "FAILED"],
  [300, "INCONCLUSIVE"],
])("judges a timeout of 2.4 s among calls of 2 s, with a stall of %d ms", (stallMs, result) => {
  const calls = Array.from({ length: 100 }, (_, at) => ({ atMs: at * 100, tookMs: 2_000, ...(at === 45 && timeout(2_400)) }));
  expect(resultOf(stallMs, { requests: [{ name: "web", everyMs: 100, calls }] }, { failedRequestsMax: 0 })).toBe(result);
});

import { delay, ManualClock } from "@lenj/base";
import { type Problem, unhealthy } from "../problems.js";
import { awaitRecovery, problemsOfClient } from "./recovery.js";
import { Sampler } from "./sampler.js";

/** Every third request takes 10 s, and then ends as `ending` does. */
async function recover(ending: () => Promise<void>) {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  const nowMs = () => clock.monotonicMs();
  let count = 0;
  const attempt = () => (++count % 3 === 0 ? delay(clock, 10_000).then(ending) : Promise.resolve());
  const sampler = new Sampler({ name: "a", everyMs: 50, openMax: 1_000, attempt }, { clock, nowMs });
  sampler.start();
  let result: { healedMs: number | undefined; problems: Problem[] } | undefined;
  void awaitRecovery({
    observeProblems: async () => [...new Set(sampler.observe().calls.flatMap(({ error }) => error ?? []))].map(unhealthy),
    isWaiting: (fromMs, untilMs) => sampler.isWaiting(fromMs, untilMs),
    clock,
    deadlineMs: 5_000,
    nowMs,
    signal,
  }).then((value) => (result = value));
  while (result === undefined) {
    await new Promise(setImmediate);
    clock.takeNext(Number.POSITIVE_INFINITY)?.();
  }
  return result;
}

it("does not take an endpoint that hangs for recovered, although its first timeout comes late", async () => {
  expect(await recover(() => Promise.reject(new Error("timeout")))).toEqual({
    healedMs: undefined,
    problems: [unhealthy("timeout")],
    unhealthyMs: [10_250],
  });
});

it("does not count the wait for slow responses as time to recover", async () => {
  expect(await recover(async () => {})).toEqual({ healedMs: 0, problems: [], unhealthyMs: [] });
});

it.each([8_100, 40_100, 59_600])("asks less often in a long wait, yet dates a recovery at %d ms within 5%% and in time", async (trueMs) => {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  const nowMs = () => clock.monotonicMs();
  let [rounds, healedMs] = [0, 0];
  const observeProblems = async () => (nowMs() < trueMs ? [unhealthy(`round ${++rounds}`)] : []);
  void awaitRecovery({ observeProblems, clock, deadlineMs: 60_000, nowMs, signal }).then((one) => (healedMs = one.healedMs ?? Infinity));
  while (healedMs === 0) {
    await new Promise(setImmediate);
    clock.takeNext(Number.POSITIVE_INFINITY)?.();
  }
  expect(healedMs).toBeLessThanOrEqual(Math.min(60_000, 1.05 * trueMs));
  expect(rounds).toBeLessThan(100);
});

it.each<[string, object, object, string[]]>([
  ["succeeds", { calls: [{ atMs: 6_000, tookMs: 1 }], conflictMs: 7_000 }, { calls: [{ atMs: 6_000, tookMs: 1 }] }, []],
  ["only conflicts", { conflictMs: 7_000 }, { calls: [{ atMs: 6_000, tookMs: 1 }] }, ["only-conflicts"]],
  ["only conflicts, and reads nothing", { conflictMs: 7_000 }, {}, ["only-conflicts"]],
  ["hangs", { openSinceMs: 6_000 }, { calls: [{ atMs: 6_000, tookMs: 1 }] }, ["unhealthy"]],
  ["is not tried, like the read", {}, {}, ["client-silent"]],
])("a client whose add %s after the end", (_, add, read, codes) => {
  const earlier = { calls: [{ atMs: 1_000, tookMs: 1 }], openSinceMs: undefined };
  const kinds = [add, read].map((kind, at) => ({ name: String(at), ...earlier, ...kind }));
  expect(problemsOfClient("db", kinds, 5_000, 8_000).map(({ code }) => code)).toEqual(codes);
});

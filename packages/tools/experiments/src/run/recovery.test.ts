import { delay, ManualClock } from "@lenj/base";
import { awaitRecovery } from "./recovery.js";
import { Sampler } from "./sampler.js";

/** Every third request takes 10 s, and then ends as `ending` does. */
async function recover(ending: () => Promise<void>) {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  const nowMs = () => clock.monotonicMs();
  let count = 0;
  const attempt = () => (++count % 3 === 0 ? delay(clock, 10_000).then(ending) : Promise.resolve());
  const sampler = new Sampler({ name: "a", everyMs: 50, openMax: 1_000, attempt }, { clock, nowMs });
  sampler.start();
  let result: { healedMs: number | undefined; problems: string[] } | undefined;
  void awaitRecovery({
    observeProblems: async () => [...new Set(sampler.observe().calls.flatMap(({ error }) => error ?? []))],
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
  expect(await recover(() => Promise.reject(new Error("timeout")))).toEqual({ healedMs: undefined, problems: ["timeout"] });
});

it("does not count the wait for slow responses as time to recover", async () => {
  expect(await recover(async () => {})).toEqual({ healedMs: 0, problems: [] });
});

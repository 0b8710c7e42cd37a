import { delay, ManualClock } from "@lenj/base";
import { Sampler } from "./sampler.js";

/** The first attempt fails, as during a fault. `respond` answers the others. */
async function confirm(everyMs: number, respond: (clock: ManualClock) => Promise<void>) {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  const attempt = () => (clock.monotonicMs() === 0 ? Promise.reject(new Error("refused")) : respond(clock));
  const sampler = new Sampler({ name: "a", everyMs, openMax: 100, isBalanced: true, attempt }, { clock, nowMs: () => clock.monotonicMs() });
  sampler.start();
  await new Promise(setImmediate);
  let result: { failure: string | undefined; tookMs: number } | undefined;
  const recovered = delay(clock, 1).then(() => sampler.observeLatest(1, signal));
  void recovered.then(() => sampler.findFailure(signal)).then((failure) => (result = { failure, tookMs: clock.monotonicMs() }));
  while (result === undefined) {
    clock.takeNext(Number.POSITIVE_INFINITY)?.();
    await new Promise(setImmediate);
  }
  return { ...result, calls: sampler.calls };
}

const rates = [125, 500, 1_000, 10_000];

it.each(rates)("finds one dead endpoint of three, with an attempt every %d ms", async (everyMs) => {
  let count = 0;
  const { failure } = await confirm(everyMs, async () => (++count % 3 === 0 ? Promise.reject(new Error("status 500")) : undefined));
  expect(failure).toBe('failed again, with "status 500"');
});

it.each(rates)("finds an endpoint that never answers, with an attempt every %d ms", async (everyMs) => {
  let count = 0;
  const hang = (clock: ManualClock) => delay(clock, 20_000).then(() => Promise.reject(new Error("timeout")));
  expect((await confirm(everyMs, async (clock) => (++count % 3 === 0 ? hang(clock) : undefined))).failure).toContain("timeout");
});

it("confirms a sparse load at one attempt a second, and records only the first of those", async () => {
  const { failure, tookMs, calls } = await confirm(10_000, (clock) => delay(clock, 5));
  expect([failure, calls.length]).toEqual([undefined, 5]);
  expect(Math.round(tookMs / 1_000)).toBe(30);
});

it.each([125, 1_000])("makes no attempt beside one every %d ms", async (everyMs) => {
  const timesMs: number[] = [];
  await confirm(everyMs, async (clock) => void timesMs.push(clock.monotonicMs()));
  expect(timesMs).toEqual(Array.from({ length: 30 }, (_, index) => (index + 1) * everyMs));
});

it.each([
  [125, 100],
  [125, 450],
  [1_000, 200],
  [1_000, 900],
])("does not exhaust a pool that suffices for an attempt every %d ms that takes %d ms", async (everyMs, tookMs) => {
  let [open, openMax] = [0, 0];
  const { failure } = await confirm(everyMs, async (clock) => {
    openMax = Math.max(openMax, ++open);
    await delay(clock, tookMs);
    open--;
  });
  expect([failure, openMax]).toEqual([undefined, Math.ceil(tookMs / everyMs)]);
});

it.each([500, 1_000, 10_000])("passes a service that refuses more than five requests a second, at one every %d ms", async (everyMs) => {
  let acceptedMs = Number.NEGATIVE_INFINITY;
  const { failure } = await confirm(everyMs, async (clock) => {
    if (clock.monotonicMs() - acceptedMs < 200) throw new Error("status 503");
    acceptedMs = clock.monotonicMs();
  });
  expect(failure).toBeUndefined();
});

it("keeps its rate with late timers, and counts what a stall makes it skip", async () => {
  const clock = new ManualClock();
  const slow = { after: (ms: number, callback: () => void) => clock.after(ms + (clock.monotonicMs() === 505 ? 400 : 5), callback) };
  const sampler = new Sampler(
    { name: "a", everyMs: 10, openMax: 1_000, attempt: async () => {} },
    { clock: slow as never, nowMs: () => clock.monotonicMs() },
  );
  sampler.start();
  while (clock.monotonicMs() < 1_000) clock.takeNext(Number.POSITIVE_INFINITY)?.();
  const { calls } = await sampler.close();
  expect([calls.length, calls.flatMap(({ skipped }) => skipped ?? [])]).toEqual([71, [30]]);
});

it.each([
  [true, [0, 3_000, 6_000]],
  [false, [0, 1_500, 3_000, 6_000]],
])("a sparse probe that is a write (%s) runs at %j, however often its result is asked for", async (isWrite, expected) => {
  const [clock, timesMs] = [new ManualClock(), [] as number[]];
  const attempt = async () => void timesMs.push(clock.monotonicMs());
  const sampler = new Sampler({ name: "a", everyMs: 3_000, openMax: 9, isWrite, attempt }, { clock, nowMs: () => clock.monotonicMs() });
  sampler.start();
  for (; clock.monotonicMs() < 7_000; clock.advance(250)) {
    if (clock.monotonicMs() >= 1_500) void sampler.observeLatest(1_500, new AbortController().signal);
    await new Promise(setImmediate);
  }
  expect(timesMs).toEqual(expected);
});

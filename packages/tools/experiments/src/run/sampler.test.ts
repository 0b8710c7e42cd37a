import { delay, ManualClock } from "@lenj/base";
import { Sampler } from "./sampler.js";

/** The first attempt fails, as during a fault. `respond` answers the others. */
async function confirm(everyMs: number, respond: (clock: ManualClock) => Promise<void>) {
  const [clock, { signal }] = [new ManualClock(), new AbortController()];
  const attempt = () => (clock.monotonicMs() === 0 ? Promise.reject(new Error("refused")) : respond(clock));
  const sampler = new Sampler({ name: "a", everyMs, openMax: 100, isBalanced: true, attempt });
  sampler.start(clock, () => clock.monotonicMs());
  await new Promise(setImmediate);
  let result: { failure: string | undefined; tookMs: number } | undefined;
  const recovered = delay(clock, 1).then(() => (everyMs > 1_000 ? sampler.catchUp() : undefined));
  void recovered.then(() => sampler.findFailure(clock, signal)).then((failure) => (result = { failure, tookMs: clock.monotonicMs() }));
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

it("confirms a sparse load within seconds, and records only the scheduled attempts", async () => {
  const { failure, tookMs, calls } = await confirm(10_000, (clock) => delay(clock, 5));
  expect([failure, calls.length]).toEqual([undefined, 2]);
  expect(tookMs).toBeLessThan(3_000);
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
  const sampler = new Sampler({ name: "a", everyMs: 10, openMax: 1_000, attempt: async () => {} });
  sampler.start(slow as never, () => clock.monotonicMs());
  while (clock.monotonicMs() < 1_000) clock.takeNext(Number.POSITIVE_INFINITY)?.();
  const { calls } = await sampler.close();
  expect([calls.length, calls.flatMap(({ skipped }) => skipped ?? [])]).toEqual([71, [30]]);
});

import { delay, ManualClock } from "@lenj/base";
import type { ApiClient } from "@lenj/client";
import { watchAPI } from "./api-watch.js";

/** The changes in 20 s, with their times. The API server holds requests, or refuses them, from 5 s until `untilMs`. */
async function watch(untilMs: number, how: "hangs" | "refuses", seenUntilMs = 0, delayed = "node-1") {
  const [clock, stop, changes] = [new ManualClock(), new AbortController(), [] as string[]];
  const get = async (_: unknown, __: unknown, { signal }: { signal: AbortSignal }) => {
    const nowMs = clock.monotonicMs();
    if (nowMs < 5_000 || nowMs >= untilMs) return;
    if (how === "refuses") throw new Error("ECONNREFUSED");
    await delay(clock, untilMs - nowMs, signal);
  };
  void watchAPI({
    client: { get } as unknown as ApiClient,
    clock,
    pauseMs: 200,
    slowMs: 1_000,
    readLinks: async () => [{ host: delayed, delayMs: 500 }],
    isSeenWorking: () => clock.monotonicMs() < seenUntilMs,
    onChange: ({ text }, agoMs) => changes.push(`${clock.monotonicMs() - agoMs} ${text}`),
    signal: stop.signal,
  });
  while (clock.monotonicMs() < 20_000) {
    await new Promise(setImmediate);
    clock.takeNext(Infinity)?.();
  }
  stop.abort();
  return changes;
}

it.each([
  [5_400, "refuses", ["5000 stopped responding", "5400 is responding again"]],
  [10_000, "hangs", ["5000 stopped responding", "10000 is responding again"]],
  [6_500, "hangs", ["5000 took 1.5 s to respond"]],
  [5_500, "hangs", []],
] as const)("dates an outage until %i ms of a server that %s from its beginning", async (untilMs, how, expected) => {
  expect(await watch(untilMs, how)).toEqual(expected);
});

it("reads again only when nothing else shows that the API works", async () => {
  expect(await watch(10_000, "refuses", 7_000)).toEqual(["7000 stopped responding", "10000 is responding again"]);
});

it.each([
  [10_000, ["5000 took 5.0 s to respond"]],
  [13_000, ["5000 stopped responding", "13000 is responding again"]],
])("waits longer behind a delay of the API server, which responds at %i ms", async (untilMs, expected) => {
  expect(await watch(untilMs, "hangs", 0, "apiserver-1")).toEqual(expected);
});

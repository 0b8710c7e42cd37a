import { ManualClock } from "@lenj/base/testing";
import { limitRate, requestRateOf } from "./rate-limit.js";
import { resources } from "./resources.js";
import { FakeApiClient, settle } from "./testing/index.js";

it("sends a burst at once and the rest at the rate, and saves up no more than a burst", async () => {
  const clock = new ManualClock();
  const client = limitRate(new FakeApiClient(), { qps: 10, burst: 3 }, clock);
  const sendAll = async (count: number): Promise<number[]> => {
    const startedMs = clock.monotonicMs();
    const times = Promise.all(Array.from({ length: count }, () => client.list(resources.pods).then(() => clock.monotonicMs() - startedMs)));
    for (let step = 0; step < 20; step++) {
      await settle();
      clock.advance(50);
    }
    return times;
  };
  expect(await sendAll(5)).toEqual([0, 0, 0, 100, 200]);
  expect(await sendAll(4)).toEqual([0, 0, 0, 100]);
});

it.each([
  [0, 0, undefined],
  [-1, 5, undefined],
  [5, 0, { qps: 5, burst: 30 }],
  [0, 5, { qps: 20, burst: 5 }],
])("reads the QPS %i and the burst %i as %p", (qps, burst, rate) => {
  expect(requestRateOf(qps, burst, { qps: 20, burst: 30 })).toEqual(rate);
});

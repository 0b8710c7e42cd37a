import { pollUntil } from "./poll.js";

/** Every timer fires at once, and moves the time. */
function leapingClock() {
  let nowMs = 0;
  const after = (delayMs: number, callback: () => void) => {
    nowMs += delayMs;
    queueMicrotask(callback);
    return { cancel() {} };
  };
  return { monotonicMs: () => nowMs, wallMs: () => nowMs, after };
}

it("returns the first value, also 0", async () => {
  const clock = leapingClock();
  const values = [undefined, false, 0, 1];
  await expect(pollUntil(() => values.shift(), { clock, intervalMs: 30 })).resolves.toBe(0);
  expect(clock.monotonicMs()).toBe(60);
});

it("reads once more at the deadline, and then gives up", async () => {
  const clock = leapingClock();
  const reads: number[] = [];
  await expect(pollUntil(() => void reads.push(clock.monotonicMs()), { clock, intervalMs: 40, timeoutMs: 100 })).resolves.toBeUndefined();
  expect(reads).toEqual([0, 40, 80, 100]);
});

it("rejects with the reason of an abort, or the error of a read", async () => {
  const controller = new AbortController();
  const abort = () => controller.abort(new Error("stopped"));
  await expect(pollUntil(abort, { clock: leapingClock(), signal: controller.signal })).rejects.toThrow("stopped");
  await expect(pollUntil(() => Promise.reject(new Error("failed")), { clock: leapingClock() })).rejects.toThrow("failed");
});

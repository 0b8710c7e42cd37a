import { setTimeout as sleep } from "node:timers/promises";

const intervalMsMax = 200;
const slowIntervalMsMax = 1_000;

/**
 * Calls `probe` until it returns something other than `undefined` or `false`, and returns that. A probe that throws is called again.
 * After `timeoutMs` it rejects with `what` and the last error. The interval grows from 1 to 200 ms, and to a second for a
 * slow probe: one that starts a process would otherwise take the CPU from what it waits for.
 */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
  timeoutMs = 60_000,
): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    const probedMs = performance.now();
    let cause: unknown;
    try {
      const found = await probe();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      cause = error;
    }
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > timeoutMs) throw new Error(`Waited ${timeoutMs} ms for ${what}${cause === undefined ? "" : `: ${cause}`}`, { cause });
    const limitMs = Math.min(slowIntervalMsMax, Math.max(intervalMsMax, 4 * (performance.now() - probedMs)));
    await sleep(Math.min(limitMs, 1 + waitedMs / 4));
  }
}

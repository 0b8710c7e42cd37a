import { setTimeout as sleep } from "node:timers/promises";

const intervalMsMax = 200;

/**
 * Calls `probe` until it returns something other than `undefined` or `false`, and returns that. A probe that throws is called again.
 * After `timeoutMs` it rejects with `what` and the last error. The interval grows from 1 to 200 ms.
 */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
  timeoutMs = 60_000,
): Promise<T> {
  const startedMs = performance.now();
  for (;;) {
    let cause: unknown;
    try {
      const found = await probe();
      if (found !== undefined && found !== false) return found;
    } catch (error) {
      cause = error;
    }
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > timeoutMs) throw new Error(`Waited ${timeoutMs} ms for ${what}${cause === undefined ? "" : `: ${cause}`}`, { cause });
    await sleep(Math.min(intervalMsMax, 1 + waitedMs / 4));
  }
}

import { pollUntil } from "../async/poll.js";
import { SystemClock } from "../drivers/system-clock.js";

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
  let cause: unknown;
  let probedMs = 0;
  const read = async (): Promise<T | undefined | false> => {
    [cause, probedMs] = [undefined, performance.now()];
    try {
      return await probe();
    } catch (error) {
      cause = error;
      return undefined;
    }
  };
  const intervalMs = (waitedMs: number): number =>
    Math.min(1 + waitedMs / 4, slowIntervalMsMax, Math.max(intervalMsMax, 4 * (performance.now() - probedMs)));
  const found = await pollUntil(read, { clock: new SystemClock(), intervalMs, timeoutMs });
  if (found === undefined) throw new Error(`Waited ${timeoutMs} ms for ${what}${cause === undefined ? "" : `: ${cause}`}`, { cause });
  return found;
}

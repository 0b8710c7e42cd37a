// Timeouts and polling.
import { setTimeout as sleep } from "node:timers/promises";

export const pollMs = 250;
const reportEveryMs = 10_000;

export class TimeoutError extends Error {
  override readonly name = "TimeoutError";
}

/** Trying again cannot help. */
export class PermanentError extends Error {
  override readonly name = "PermanentError";
}

/** Rejects at once when the time is over or `signal` aborts. The signal that `work` gets aborts then, and also when `work` has ended. */
export async function withTimeout<T>(timeoutMs: number, signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  signal.throwIfAborted();
  const own = new AbortController();
  const aborted = new Promise<never>((_, reject) => own.signal.addEventListener("abort", () => reject(own.signal.reason)));
  const onAbort = (): void => own.abort(signal.reason);
  const timer = setTimeout(() => own.abort(new TimeoutError(`no response within ${timeoutMs / 1_000} s`)), timeoutMs);
  signal.addEventListener("abort", onAbort);
  try {
    return await Promise.race([aborted, work(own.signal)]);
  } finally {
    clearTimeout(timer);
    signal.removeEventListener("abort", onAbort);
    own.abort();
  }
}

/** Tries at least once, and rejects with the last failure. On a busy host it waits as long as an attempt took, up to a second. */
export async function retry<T>(
  withinMs: number,
  signal: AbortSignal,
  attempt: () => Promise<T>,
  onWait?: (reason: string) => void,
): Promise<T> {
  const deadlineMs = performance.now() + withinMs;
  let reportAtMs = performance.now() + reportEveryMs;
  for (;;) {
    const sinceMs = performance.now();
    try {
      return await attempt();
    } catch (error) {
      const pauseMs = Math.max(pollMs, Math.min(1_000, performance.now() - sinceMs));
      if (error instanceof PermanentError || performance.now() + pauseMs >= deadlineMs) throw error;
      if (performance.now() > reportAtMs) {
        reportAtMs = performance.now() + reportEveryMs;
        onWait?.((error as Error).message);
      }
      await sleep(pauseMs, undefined, { signal });
    }
  }
}

// Timeouts and polling.
import { type Clock, delay, startDeadline, type Timer } from "@lenj/base";

export const pollMs = 250;
export const reportEveryMs = 10_000;

export class TimeoutError extends Error {
  override readonly name = "TimeoutError";
}

/** Trying again cannot help. */
export class PermanentError extends Error {
  override readonly name = "PermanentError";
}

/** Rejects at once when the time is over or `signal` aborts. The signal that `work` gets aborts then, and also when `work` has ended. */
export async function withTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  signal.throwIfAborted();
  const own = new AbortController();
  const aborted = new Promise<never>((_, reject) => own.signal.addEventListener("abort", () => reject(own.signal.reason)));
  const onAbort = (): void => own.abort(signal.reason);
  const timer = clock.after(timeoutMs, () => own.abort(new TimeoutError(`no response within ${timeoutMs / 1_000} s`)));
  signal.addEventListener("abort", onAbort);
  try {
    return await Promise.race([aborted, work(own.signal)]);
  } finally {
    timer.cancel();
    signal.removeEventListener("abort", onAbort);
    own.abort();
  }
}

export type OnWait = (reason: string, cause?: unknown) => void;

/** The error of that class which is, or has caused, `error`. */
export const findCause = <T>(error: unknown, type: new (...args: never[]) => T): T | undefined =>
  error instanceof type ? error : error instanceof Error ? findCause(error.cause, type) : undefined;

/** Tries at least once, and rejects with the last failure. On a busy host it waits as long as an attempt took, up to a second. */
export async function retry<T>(
  clock: Clock,
  withinMs: number,
  signal: AbortSignal,
  attempt: () => Promise<T>,
  onWait?: OnWait,
): Promise<T> {
  const deadlineMs = clock.monotonicMs() + withinMs;
  let reportAtMs = clock.monotonicMs() + reportEveryMs;
  for (;;) {
    const sinceMs = clock.monotonicMs();
    try {
      return await attempt();
    } catch (error) {
      const pauseMs = Math.max(pollMs, Math.min(1_000, clock.monotonicMs() - sinceMs));
      if (error instanceof PermanentError || clock.monotonicMs() + pauseMs >= deadlineMs) throw error;
      if (clock.monotonicMs() > reportAtMs) {
        reportAtMs = clock.monotonicMs() + reportEveryMs;
        onWait?.((error as Error).message, error);
      }
      await delay(clock, pauseMs, signal);
    }
  }
}

/** Unlike `withTimeout`, it waits for `work` to notice that its signal has aborted. */
export function withDeadline<T>(clock: Clock, timeoutMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const deadline = startDeadline(clock, timeoutMs);
  return work(deadline.signal).finally(() => deadline.cancel());
}

export function repeat(clock: Clock, everyMs: number, callback: () => void): Timer {
  const tick = (): void => {
    timer = clock.after(everyMs, tick);
    callback();
  };
  let timer = clock.after(everyMs, tick);
  return { cancel: () => timer.cancel() };
}

import { type Clock, delay } from "../time/clock.js";

export interface PollOptions {
  readonly clock: Clock;
  /** Rejects the poll with its reason. */
  readonly signal?: AbortSignal | undefined;
  /** The pause after each read, which may depend on the time since the first. Default: 50 ms. */
  readonly intervalMs?: number | ((waitedMs: number) => number);
  /** Default: none. */
  readonly timeoutMs?: number;
}

/**
 * Calls `read` at once and then repeatedly, until it returns something other than `undefined` or `false`, and returns that.
 * Returns `undefined` after `timeoutMs`; the last read starts at or after the deadline. An error of `read` rejects the poll.
 */
export async function pollUntil<T>(
  read: () => T | undefined | false | Promise<T | undefined | false>,
  { clock, signal, intervalMs = 50, timeoutMs = Number.POSITIVE_INFINITY }: PollOptions,
): Promise<T | undefined> {
  const startedMs = clock.monotonicMs();
  const deadlineMs = startedMs + timeoutMs;
  for (;;) {
    signal?.throwIfAborted();
    const isLast = clock.monotonicMs() >= deadlineMs;
    const value = await read();
    if (value !== undefined && value !== false) return value;
    if (isLast) return undefined;
    const pauseMs = typeof intervalMs === "number" ? intervalMs : intervalMs(clock.monotonicMs() - startedMs);
    await delay(clock, Math.min(pauseMs, Math.max(0, deadlineMs - clock.monotonicMs())), signal);
  }
}

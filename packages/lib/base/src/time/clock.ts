// The only source of time for every core. Real processes use SystemClock, tests ManualClock, the simulator its own.
import { abortable } from "../async/abort.js";

/** Handle of a pending timer; `cancel` is idempotent and a no-op after the timer fired. */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** So many milliseconds of `wallMs` pass in one. Absent: one. */
  readonly wallRate?: number;
  /** Milliseconds on a clock that never goes back; its zero is arbitrary. */
  monotonicMs(): number;
  /** Milliseconds since the Unix epoch. May jump when the machine's clock is set. */
  wallMs(): number;
  /** Calls `callback` once, `delayMs` from now (0 means: soon, never synchronously). */
  after(delayMs: number, callback: () => void): Timer;
  /** A simulation's replacement for a macrotask of the host. Use it through `nextTurn`. */
  nextTurn?(callback: () => void): void;
}

/**
 * A signal that aborts with a TimeoutError after `delayMs`, like AbortSignal.timeout, or when `within` aborts, with its reason.
 * Cancel it when the work ended before.
 */
export function startDeadline(clock: Clock, delayMs: number, within?: AbortSignal): Timer & { readonly signal: AbortSignal } {
  const controller = new AbortController();
  const timer = clock.after(delayMs, () => controller.abort(timeoutReason()));
  const onAbort = (): void => controller.abort(within?.reason);
  if (within?.aborted) onAbort();
  else within?.addEventListener("abort", onAbort, { once: true });
  const cancel = (): void => {
    timer.cancel();
    within?.removeEventListener("abort", onAbort);
  };
  return { signal: controller.signal, cancel };
}

/** As AbortSignal.timeout has it. */
export function timeoutReason(): Error {
  return new DOMException("The operation was aborted due to timeout", "TimeoutError");
}

/** Resolves after `delayMs`; rejects with `signal.reason` when aborted first. */
export function delay(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return abortable(signal, (resolve) => {
    const timer = clock.after(delayMs, resolve);
    return () => timer.cancel();
  });
}

/** For a loop that looks at `signal` itself: like `delay`, but an abort only ends the wait. */
export const pause = (clock: Clock, delayMs: number, signal: AbortSignal): Promise<void> => delay(clock, delayMs, signal).catch(() => {});

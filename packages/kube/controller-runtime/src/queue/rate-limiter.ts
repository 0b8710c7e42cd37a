/** Decides how long a failed item waits before its next attempt. */
export interface RateLimiter {
  /** Counts one more failure and returns the delay in milliseconds. */
  nextDelayMs(item: string): number;
  /** Resets the failure count of the item. */
  forget(item: string): void;
  /** The number of failures since the last `forget`. */
  attempts(item: string): number;
}

export interface ExponentialLimits {
  /** The delay after the first failure, in milliseconds. It doubles with each further failure. */
  readonly baseMs: number;
  /** The upper limit of the delay, in milliseconds. */
  readonly maxMs: number;
}

/** client-go's DefaultTypedControllerRateLimiter without its overall bucket: 5 ms doubling to 1000 s per item. */
export const CONTROLLER_LIMITS: ExponentialLimits = { baseMs: 5, maxMs: 1_000_000 };

export class ExponentialRateLimiter implements RateLimiter {
  readonly #failures = new Map<string, number>();

  constructor(readonly limits: ExponentialLimits = CONTROLLER_LIMITS) {}

  nextDelayMs(item: string): number {
    const failures = this.#failures.get(item) ?? 0;
    this.#failures.set(item, failures + 1);
    return Math.min(this.limits.baseMs * 2 ** Math.min(failures, 60), this.limits.maxMs);
  }

  forget(item: string): void {
    this.#failures.delete(item);
  }

  attempts(item: string): number {
    return this.#failures.get(item) ?? 0;
  }
}

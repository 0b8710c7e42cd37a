import type { Clock } from "../time/clock.js";

/** Lets one loop wait for a timeout or a notification. A notification that arrives between waits ends the next wait at once. */
export class Notifier {
  #isNotified = false;
  #wake: (() => void) | undefined;

  notify(): void {
    this.#isNotified = true;
    this.#wake?.();
  }

  /** Without `forMs` there is no timeout. Also resolves when `signal` is aborted. */
  wait(clock: Clock, forMs: number | undefined, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer?.cancel();
        signal?.removeEventListener("abort", end);
        this.#wake = undefined;
        this.#isNotified = false;
        resolve();
      };
      const timer = forMs === undefined || this.#isNotified || signal?.aborted ? undefined : clock.after(forMs, end);
      if (this.#isNotified || signal?.aborted) end();
      else {
        this.#wake = end;
        signal?.addEventListener("abort", end, { once: true });
      }
    });
  }
}

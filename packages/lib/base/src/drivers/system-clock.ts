import type { Clock, Timer } from "../time/clock.js";

/** The machine's clocks. Timers keep the process alive until they fire or are cancelled. */
/** About 25 days. setTimeout() runs a longer delay at once. */
const delayMsMax = 2 ** 31 - 1;

export class SystemClock implements Clock {
  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  after(delayMs: number, callback: () => void): Timer {
    // A time that has passed means at once. Node.js would print a warning for it.
    const handle = setTimeout(callback, Math.min(Math.max(delayMs, 0), delayMsMax));
    return { cancel: () => clearTimeout(handle) };
  }
}

// A clock for network timeouts that does not count the time in which this process could not run.
//
// After a pause, CPU throttling or a long synchronous task, Node.js fires overdue timers before it reads its sockets. A timeout on an ordinary
// clock then fails a request whose response has already arrived, or that was never flushed.
// R1. While a timer is pending, time advances by at most one step per turn of the event loop. Without timers it follows the base clock.
import type { Clock, Timer } from "./clock.js";

const stepMs = 200;

export class RunningClock implements Clock {
  #skippedMs = 0;
  #pending = 0;
  #step: Timer | undefined;
  /** The time that this clock does not pass before `#step` has fired. */
  #limitMs = Number.POSITIVE_INFINITY;

  constructor(private readonly base: Clock) {}

  monotonicMs(): number {
    const baseMs = this.base.monotonicMs();
    if (baseMs - this.#skippedMs <= this.#limitMs) return baseMs - this.#skippedMs;
    this.#skippedMs = baseMs - this.#limitMs;
    return this.#limitMs;
  }

  wallMs(): number {
    return this.base.wallMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    const dueMs = this.monotonicMs() + delayMs;
    let timer: Timer | undefined;
    const cancel = (): void => {
      if (timer === undefined) return;
      timer.cancel();
      timer = undefined;
      this.#pending -= 1;
      if (this.#pending === 0) this.#stopSteps();
    };
    const onTimer = (): void => {
      const leftMs = dueMs - this.monotonicMs();
      if (leftMs > 0) {
        timer = this.base.after(leftMs, onTimer);
        return;
      }
      cancel();
      callback();
    };
    this.#pending += 1;
    if (this.#pending === 1) this.#nextStep();
    timer = this.base.after(delayMs, onTimer);
    return { cancel };
  }

  #nextStep(): void {
    // Half a step of slack, so that timers which fire slightly late cost no time.
    this.#limitMs = this.monotonicMs() + 1.5 * stepMs;
    this.#step = this.base.after(stepMs, () => this.#nextStep());
  }

  #stopSteps(): void {
    this.monotonicMs();
    this.#step?.cancel();
    this.#limitMs = Number.POSITIVE_INFINITY;
  }
}

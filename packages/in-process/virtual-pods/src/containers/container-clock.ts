// The clock of a container's processes. They run only when one of its timers fires, so it also pauses and ends them.
import type { Clock, Timer } from "@lenj/base";

export class ContainerClock implements Clock {
  skewMs = 0;
  readonly #timers = new Set<Timer>();
  readonly #overdue: (() => void)[] = [];
  #pauses = 0;
  #isStopped = false;

  constructor(readonly host: Clock) {}

  monotonicMs(): number {
    return this.host.monotonicMs();
  }

  wallMs(): number {
    return this.host.wallMs() + this.skewMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    if (this.#isStopped || delayMs === Infinity) return { cancel: () => {} };
    const fire = (): void => {
      if (this.#pauses > 0) this.#overdue.push(fire);
      else if (this.#timers.delete(timer)) callback();
    };
    const timer = this.host.after(delayMs > 0 ? delayMs : 0, fire);
    this.#timers.add(timer);
    return {
      cancel: () => {
        this.#timers.delete(timer);
        timer.cancel();
      },
    };
  }

  /** Returns the function that resumes it. */
  pause(): () => void {
    this.#pauses++;
    return () => {
      if (--this.#pauses === 0) for (const fire of this.#overdue.splice(0)) this.host.after(0, fire);
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }
}

import { ManualClock } from "./manual-clock.js";
import { RunningClock } from "./running-clock.js";

/** `stall` lets time pass without running timers, as a blocked event loop does. */
class StallingClock extends ManualClock {
  #stalledMs = 0;

  override monotonicMs(): number {
    return super.monotonicMs() + this.#stalledMs;
  }

  stall(ms: number): void {
    this.#stalledMs += ms;
  }
}

describe("RunningClock", () => {
  it("keeps the base clock's time while the process runs, and leaves no timer behind", () => {
    const base = new ManualClock();
    const clock = new RunningClock(base);
    const fired: number[] = [];
    clock.after(2_500, () => fired.push(base.monotonicMs()));
    const cancelled = clock.after(1_000, () => fired.push(-1));
    cancelled.cancel();
    cancelled.cancel();
    base.advance(5_000);
    expect(fired).toEqual([2_500]);
    expect(clock.monotonicMs()).toBe(5_000);
    expect(base.nextDueInMs()).toBeUndefined();
  });

  it("does not count a stall", () => {
    const base = new StallingClock();
    const clock = new RunningClock(base);
    clock.after(2_500, () => {});
    base.stall(60_000);
    expect(clock.monotonicMs()).toBe(300);
    base.advance(1_200);
    expect(clock.monotonicMs()).toBe(1_300);
  });
});

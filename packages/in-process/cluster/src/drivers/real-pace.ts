import { type Clock, delay, SystemClock } from "@lenj/base";
import type { Pace } from "../pace.js";

const pollMs = 20;

/** Time passes by itself. */
export class RealPace implements Pace {
  readonly clock: Clock = new SystemClock();

  async step(endMs: number): Promise<boolean> {
    const leftMs = endMs - this.clock.monotonicMs();
    if (leftMs <= 0) return false;
    await delay(this.clock, Math.min(pollMs, leftMs));
    return true;
  }

  async rest(endMs: number): Promise<void> {
    const leftMs = endMs - this.clock.monotonicMs();
    if (leftMs > 0) await delay(this.clock, leftMs);
  }

  finish<T>(work: Promise<T>): Promise<T> {
    return work;
  }
}

// How time passes for a cluster: as the test turns it, or as it does for everybody.
//
// P1. Under virtual time, between two moments everything that can happen without time passing has happened.
import { type Clock, delay } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import { settled } from "./simulation/drivers/settled.js";

export interface Pace {
  readonly clock: Clock;
  /** Lets the next moment happen. False: nothing is due before `endMs` of the clock. */
  step(endMs: number): Promise<boolean>;
  /** Waits until `endMs`, when steps have done all that was due before it. */
  rest(endMs: number): Promise<void>;
  /** What a call gives, which may wait for time to pass: one that is tried again, say. */
  finish<T>(work: Promise<T>): Promise<T>;
}

export class VirtualPace implements Pace {
  readonly clock: ManualClock;

  constructor(startMs?: number) {
    this.clock = new ManualClock(startMs);
  }

  async step(endMs: number): Promise<boolean> {
    await settled();
    const dueMs = this.clock.nextDueInMs();
    if (dueMs === undefined || this.clock.monotonicMs() + dueMs > endMs) return false;
    this.clock.advance(dueMs);
    return true;
  }

  async rest(endMs: number): Promise<void> {
    this.clock.advance(endMs - this.clock.monotonicMs());
    await settled();
  }

  async finish<T>(work: Promise<T>): Promise<T> {
    let isOver = false;
    const over = work.finally(() => {
      isOver = true;
    });
    over.catch(() => {
      // The caller gets it below.
    });
    await settled();
    while (!isOver && (await this.step(Number.POSITIVE_INFINITY)));
    return over;
  }
}

/** Between two looks at a condition. */
const lookAgainMs = 20;

export class RealPace implements Pace {
  constructor(readonly clock: Clock) {}

  async step(endMs: number): Promise<boolean> {
    const leftMs = endMs - this.clock.monotonicMs();
    if (leftMs <= 0) return false;
    await delay(this.clock, Math.min(lookAgainMs, leftMs));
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

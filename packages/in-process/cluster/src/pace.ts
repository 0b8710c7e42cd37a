// How time passes in a cluster.
//
// P1. Under virtual time, everything that can happen without time passing has happened before the next step.
// P2. Virtual time stands still during a webhook call, which takes real time and has a real timeout.
import type { Clock } from "@lenj/base";
import { EventLoop, settled } from "@lenj/virtual-world";

export interface Pace {
  readonly clock: Clock;
  /** Advances to the next timer. False if none is due before `endMs`. */
  step(endMs: number): Promise<boolean>;
  /** Waits until `endMs`, when steps have done all that was due before it. */
  rest(endMs: number): Promise<void>;
  /** Awaits work that may need time to pass, such as a request that is retried. */
  finish<T>(work: Promise<T>): Promise<T>;
}

export class VirtualPace implements Pace {
  readonly clock: EventLoop;
  readonly #calls = new Set<Promise<unknown>>();

  constructor(startMs?: number) {
    this.clock = new EventLoop(0, startMs);
  }

  /** P2. */
  standStillDuring<T>(call: Promise<T>): Promise<T> {
    this.#calls.add(call);
    return call.finally(() => this.#calls.delete(call));
  }

  async step(endMs: number): Promise<boolean> {
    await settled();
    while (this.#calls.size > 0) await Promise.allSettled(this.#calls).then(settled);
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

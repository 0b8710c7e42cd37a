import type { Clock, Timer } from "@lenj/base";
import { VirtualProcess } from "@lenj/cluster/simulation";
import type { EventLoop } from "./event-loop.js";

export class SimulatedProcess extends VirtualProcess<EventLoop> {}

/** What a wall clock shows when a run begins. */
export const startWallMs = Date.UTC(2026, 0, 1);

/** A process's clocks: they run fast or slow by `rate`, and the monotonic one begins anywhere. */
export class SkewedClock implements Clock {
  readonly #startedMs: number;

  constructor(
    readonly process: SimulatedProcess,
    readonly rate: number,
    readonly zeroMs: number,
  ) {
    this.#startedMs = process.loop.nowMs;
  }

  monotonicMs(): number {
    return this.zeroMs + (this.process.loop.nowMs - this.#startedMs) * this.rate;
  }

  wallMs(): number {
    return startWallMs + this.process.loop.nowMs * this.rate;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.process.after(delayMs / this.rate, callback);
  }
}

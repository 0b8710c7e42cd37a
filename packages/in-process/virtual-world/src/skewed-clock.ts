import type { Clock, Timer } from "@lenj/base";
import type { EventLoop } from "./event-loop.js";
import { VirtualProcess } from "./process.js";

export class SimulatedProcess extends VirtualProcess<EventLoop> {}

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
    return this.process.loop.epochWallMs + this.process.loop.nowMs * this.rate;
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.process.after(delayMs / this.rate, callback);
  }
}

import { Heap } from "../heap.js";
import type { Clock, Timer } from "./clock.js";

interface Scheduled {
  readonly dueMs: number;
  readonly sequence: number;
  callback: (() => void) | undefined;
}

/** Time that passes only when told to. Timers fire in order of due time, then of their making. */
export class ManualClock implements Clock {
  #nowMs = 0;
  #sequence = 0;
  /** Cancelled timers stay in it, without a callback. */
  readonly #heap = new Heap<Scheduled>((a, b) => a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.sequence < b.sequence));

  constructor(readonly epochWallMs = Date.UTC(2026, 0, 1)) {}

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.epochWallMs + this.#nowMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer: Scheduled = { dueMs: this.#nowMs + Math.max(0, delayMs), sequence: this.#sequence++, callback };
    this.#heap.push(timer);
    return {
      cancel: () => {
        timer.callback = undefined;
      },
    };
  }

  /** Moves time forward by `ms`, firing every timer that falls due on the way, including ones set by fired timers. */
  advance(ms: number): void {
    this.runUntil(this.#nowMs + ms);
  }

  runUntil(endMs: number): void {
    for (let run = this.takeNext(endMs); run !== undefined; run = this.takeNext(endMs)) run();
    this.#nowMs = endMs;
  }

  /** Takes the next timer that is due by `endMs`, and moves time to it. */
  takeNext(endMs: number): (() => void) | undefined {
    const next = this.#earliest();
    if (next === undefined || !(next.dueMs <= endMs)) return undefined;
    this.#heap.removeFirst();
    this.#nowMs = Math.max(this.#nowMs, next.dueMs);
    return next.callback;
  }

  /** Moves time forward, but not past the next timer. */
  skipTo(timeMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, Math.min(timeMs, this.#earliest()?.dueMs ?? timeMs));
  }

  /** Milliseconds until the next timer is due, or undefined when none is pending. */
  nextDueInMs(): number | undefined {
    const next = this.#earliest();
    return next === undefined ? undefined : next.dueMs - this.#nowMs;
  }

  #earliest(): Scheduled | undefined {
    while (this.#heap.first !== undefined && this.#heap.first.callback === undefined) this.#heap.removeFirst();
    return this.#heap.first;
  }
}

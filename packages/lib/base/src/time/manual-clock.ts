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
  /** A heap: each entry is due no later than the two at twice its position. Cancelled timers stay in it, without a callback. */
  readonly #heap: Scheduled[] = [];

  constructor(readonly epochWallMs = Date.UTC(2026, 0, 1)) {}

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.epochWallMs + this.#nowMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    const timer: Scheduled = { dueMs: this.#nowMs + Math.max(0, delayMs), sequence: this.#sequence++, callback };
    this.#push(timer);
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
    this.#pop();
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
    while (this.#heap[0] !== undefined && this.#heap[0].callback === undefined) this.#pop();
    return this.#heap[0];
  }

  #push(item: Scheduled): void {
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (isBefore(heap[parent] as Scheduled, item)) break;
      heap[at] = heap[parent] as Scheduled;
      at = parent;
    }
    heap[at] = item;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Scheduled, heap[child] as Scheduled)) child += 1;
      if (isBefore(last, heap[child] as Scheduled)) break;
      heap[at] = heap[child] as Scheduled;
      at = child;
    }
    heap[at] = last;
  }
}

const isBefore = (a: Scheduled, b: Scheduled): boolean => a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.sequence < b.sequence);

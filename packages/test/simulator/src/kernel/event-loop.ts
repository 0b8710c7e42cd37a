import { SeededRandom, type Timer } from "@lenj/base";
import { createHash } from "@lenj/base/hash";
import { settled } from "@lenj/cluster/simulation";

interface Scheduled {
  readonly atMs: number;
  readonly sequence: number;
  readonly actor: string | undefined;
  /** Undefined: it was cancelled. */
  run: (() => void) | undefined;
}

/**
 * Virtual time: a heap of events, run in order of due time and then of scheduling. Everything random in a run comes from `random`, and
 * every event leaves a line in the trace, so that two runs of one seed can be compared by hash.
 *
 * V1. Time never goes back, and nothing runs but through the heap.
 */
export class EventLoop {
  readonly random: SeededRandom;
  nowMs = 0;
  eventsRun = 0;
  /** For whom the event at hand happens, where somebody wants to know; what it schedules is theirs, too. */
  actor: string | undefined;
  /** Gets each trace line; for looking at a failing seed. */
  onTrace: ((line: string) => void) | undefined;
  #sequence = 0;
  readonly #heap: Scheduled[] = [];
  readonly #hash = createHash("sha256");

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  after(delayMs: number, run: () => void): Timer {
    const item: Scheduled = { atMs: this.nowMs + Math.max(0, delayMs), sequence: this.#sequence++, actor: this.actor, run };
    this.#push(item);
    return {
      cancel: () => {
        item.run = undefined;
      },
    };
  }

  /** A whole number of milliseconds in [low, high]. */
  between(low: number, high: number): number {
    return low + this.random.below(high - low + 1);
  }

  /** True with the given chance in a thousand. */
  chance(perMille: number): boolean {
    return this.random.below(1000) < perMille;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.random.below(items.length)] as T;
  }

  /** Records something that happened; the run's identity is the sequence of these. */
  trace(line: string): void {
    const full = `${this.nowMs} ${line}\n`;
    this.#hash.update(full);
    this.onTrace?.(full);
  }

  runUntil(endMs: number): void {
    for (let run = this.takeNext(endMs); run !== undefined; run = this.takeNext(endMs)) run();
    this.nowMs = endMs;
  }

  /** As runUntil, for events whose work goes on in promises: all of it is over before the next event begins. Ends early when told so. */
  async runSettledUntil(endMs: number, isOver: () => boolean): Promise<void> {
    for (let run = this.takeNext(endMs); run !== undefined; run = this.takeNext(endMs)) {
      run();
      await settled();
      if (isOver()) return;
    }
    this.nowMs = endMs;
    this.actor = undefined;
  }

  /** Takes the next event that is due, and moves time to it. */
  takeNext(endMs: number): (() => void) | undefined {
    for (let next = this.#heap[0]; next !== undefined && next.atMs <= endMs; next = this.#heap[0]) {
      this.#pop();
      if (next.run === undefined) continue;
      this.nowMs = next.atMs;
      this.eventsRun += 1;
      this.actor = next.actor;
      return next.run;
    }
    return undefined;
  }

  /** Moves time forward, but not past the next event. */
  skipTo(timeMs: number): void {
    while (this.#heap.length > 0 && this.#heap[0]?.run === undefined) this.#pop();
    this.nowMs = Math.max(this.nowMs, Math.min(timeMs, this.#heap[0]?.atMs ?? timeMs));
  }

  traceHash(): string {
    return this.#hash.copy().digest("hex").slice(0, 16);
  }

  #push(item: Scheduled): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(item);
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
    const last = heap.pop() as Scheduled;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Scheduled, heap[child] as Scheduled)) child += 1;
      if (isBefore(last, heap[child] as Scheduled)) break;
      heap[at] = heap[child] as Scheduled;
      at = child;
    }
    heap[at] = last;
  }
}

const isBefore = (a: Scheduled, b: Scheduled): boolean => a.atMs < b.atMs || (a.atMs === b.atMs && a.sequence < b.sequence);

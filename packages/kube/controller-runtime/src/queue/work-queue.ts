// Work queue: the keys of objects to reconcile, each queued at most once and processed by at most one worker.
//
// Q1. Adding an item that is already queued has no effect.
// Q2. An item added while it is being processed is queued when processing ends, so its last change is never missed.
// Q3. A delayed item is queued at the earliest of the requested times.
// Q4. After shutDown() nothing is added; `next()` drains the queue and then returns undefined.
// Q5. An item added by an informer's event handler carries the revision of that event to its next worker.
// The size is bounded by the number of distinct keys. Upstream: client-go util/workqueue.
import type { Clock, Timer } from "@lenj/base";
import { eventRevision, withRevision } from "@lenj/client/cause";
import { noQueueMetrics, type QueueMetrics } from "./queue-metrics.js";
import { ExponentialRateLimiter, type RateLimiter } from "./rate-limiter.js";

export interface WorkQueueOptions {
  readonly clock: Clock;
  /** Sets the delays of `addRateLimited`. Default: 5 ms, doubling with each failure of an item up to 1000 s. */
  readonly rateLimiter?: RateLimiter;
  /** Default: none are recorded. */
  readonly metrics?: QueueMetrics;
}

/** A deduplicating FIFO queue with delays and backoff. A worker calls `next()`, processes the item, and must then call `done()`. */
export class WorkQueue {
  readonly #clock: Clock;
  readonly #rateLimiter: RateLimiter;
  readonly #metrics: QueueMetrics;
  /** Oldest first, with the time each was queued. */
  readonly #queued = new Map<string, number>();
  readonly #working = new Map<string, number>();
  readonly #dirty = new Set<string>();
  readonly #delayed = new Map<string, { readonly dueMs: number; readonly timer: Timer }>();
  readonly #waiting: ((item: string | undefined) => void)[] = [];
  readonly #causes = new Map<string, readonly number[]>();
  #isShutDown = false;

  constructor(options: WorkQueueOptions) {
    this.#clock = options.clock;
    this.#rateLimiter = options.rateLimiter ?? new ExponentialRateLimiter();
    this.#metrics = options.metrics ?? noQueueMetrics;
    this.#metrics.onStartQueue?.(() => [...this.#working.values()].map((startedMs) => this.#clock.monotonicMs() - startedMs));
  }

  /** The number of queued items, excluding delayed ones and those being processed. */
  get length(): number {
    return this.#queued.size;
  }

  add(item: string): void {
    this.addCause(item, eventRevision());
    if (this.#isShutDown || this.#queued.has(item) || this.#dirty.has(item)) return;
    this.#metrics.onAdd();
    if (this.#working.has(item)) this.#dirty.add(item);
    else this.#enqueue(item);
  }

  /** Adds the item after `delayMs`, or immediately if that is zero or less. An earlier pending delay for the item wins. */
  addAfter(item: string, delayMs: number): void {
    if (this.#isShutDown) return;
    if (delayMs <= 0) {
      this.add(item);
      return;
    }
    this.addCause(item, eventRevision());
    const dueMs = this.#clock.monotonicMs() + delayMs;
    const earlier = this.#delayed.get(item);
    if (earlier !== undefined && earlier.dueMs <= dueMs) return;
    earlier?.timer.cancel();
    const timer = this.#clock.after(delayMs, () => {
      this.#delayed.delete(item);
      this.add(item);
    });
    this.#delayed.set(item, { dueMs, timer });
  }

  /** Records that the write with this revision is a reason to process the item. */
  addCause(item: string, revision: number | undefined): void {
    if (revision !== undefined && !this.#isShutDown) this.#causes.set(item, withRevision(this.#causes.get(item) ?? [], revision));
  }

  /** Returns the item's causes since the last call, and forgets them. */
  takeCauses(item: string): readonly number[] {
    const causes = this.#causes.get(item) ?? [];
    this.#causes.delete(item);
    return causes;
  }

  /** Counts a failure and adds the item after its backoff. */
  addRateLimited(item: string): void {
    this.#metrics.onRetry();
    this.addAfter(item, this.#rateLimiter.nextDelayMs(item));
  }

  /** When a delayed item will be queued, in the clock's monotonic time. */
  dueMs(item: string): number | undefined {
    return this.#delayed.get(item)?.dueMs;
  }

  /** Resets the item's backoff. It does not remove the item from the queue. */
  forget(item: string): void {
    this.#rateLimiter.forget(item);
  }

  /** The number of failures since the last `forget`. */
  attempts(item: string): number {
    return this.#rateLimiter.attempts(item);
  }

  /** Waits for the next item, which no other worker gets until `done()`. Returns undefined once the queue is shut down and empty. */
  next(): Promise<string | undefined> {
    const [item] = this.#queued.keys();
    if (item !== undefined) return Promise.resolve(this.#startWork(item));
    if (this.#isShutDown) return Promise.resolve(undefined);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  done(item: string): void {
    const startedMs = this.#working.get(item);
    if (startedMs === undefined) return;
    this.#working.delete(item);
    this.#metrics.onDone(this.#clock.monotonicMs() - startedMs);
    if (this.#dirty.delete(item)) this.#enqueue(item);
    else if (!this.#delayed.has(item)) this.#causes.delete(item);
  }

  shutDown(): void {
    this.#isShutDown = true;
    for (const { timer } of this.#delayed.values()) timer.cancel();
    this.#delayed.clear();
    for (const resolve of this.#waiting.splice(0)) resolve(undefined);
  }

  #enqueue(item: string): void {
    this.#queued.set(item, this.#clock.monotonicMs());
    const waiter = this.#waiting.shift();
    if (waiter === undefined) this.#metrics.onDepth(this.#queued.size);
    else waiter(this.#startWork(item));
  }

  #startWork(item: string): string {
    const nowMs = this.#clock.monotonicMs();
    this.#metrics.onStart(nowMs - (this.#queued.get(item) ?? nowMs));
    this.#queued.delete(item);
    this.#working.set(item, nowMs);
    this.#metrics.onDepth(this.#queued.size);
    return item;
  }
}

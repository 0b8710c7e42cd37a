// Reconcile loop: workers take keys from a work queue and move each object's current state towards its desired state.
//
// L1. No reconcile starts before `isReady()` resolves: a decision based on a partly filled cache could delete objects.
// L2. One key is never reconciled by two workers at once (the queue guarantees it).
// L3. Success resets the backoff, an error retries with backoff, and a TerminalError does not retry.
// L4. close() aborts the signal of running reconciles, waits for them, and starts no new one.
// L5. A key that keeps failing is logged at the default level and listed by `failing()`. So are caches that do not sync.
import { type Clock, type Logger, messageOf, TaskGroup } from "@lenj/base";
import type { FailingReconcile } from "@lenj/base/journal";
import { isApiError } from "@lenj/client";
import { noQueueMetrics, type QueueMetrics } from "../queue/queue-metrics.js";
import type { RateLimiter } from "../queue/rate-limiter.js";
import { WorkQueue } from "../queue/work-queue.js";
import { PlanProblem, TerminalError } from "./errors.js";
import { Failures, LAGGING_AFTER_MS, type ObjectOfKey } from "./failures.js";

/** What a successful reconcile asks for next. */
export interface ReconcileResult {
  /**
   * Reconciles the key again after this many milliseconds, for example when a deadline in its spec passes. Zero or less requeues
   * immediately. An event may trigger a reconcile earlier. Default: no requeue.
   */
  readonly requeueAfterMs?: number;
  /** The requeue continues the work of this reconcile, so it has the same causes. Default: false, as for a periodic check. */
  readonly keepsCauses?: boolean;
  /** What the reconcile had to wait for instead of doing its work. A wait does not end a series of failures, and is reported after 30 s. */
  readonly waitingFor?: string;
}

/**
 * Reconciles one object. `name` is its key: "namespace/name", or "name" if it is cluster-scoped. The function is not told what changed,
 * and the object may no longer exist, so it must read the current state and be idempotent. `signal` is aborted when the loop closes.
 * `causes` are the revisions of the watch events that enqueued the key; pass them on in the `cause` option of writes.
 *
 * - If it resolves with nothing, the key's backoff is reset, and the key is not reconciled until it is enqueued again.
 * - If it resolves with `requeueAfterMs`, the backoff is reset, and the key is enqueued after that delay.
 * - If it rejects with a {@link TerminalError}, the error is logged, and the key is not retried.
 * - If it rejects with any other error, the key is retried after the rate limiter's delay, at most `retriesMax` times. An `ApiError` is
 *   logged at debug level, because conflicts are routine; another error is logged as a warning with its stack, at the first attempt. A key
 *   that fails for 10 s (30 s for conflicts) is logged as "Reconcile keeps failing", and later as "Reconcile recovered".
 */
export type Reconcile = (name: string, signal: AbortSignal, causes?: readonly number[]) => Promise<ReconcileResult | void>;

export interface ReconcileLoopOptions {
  /** The `controller` field of log lines. */
  readonly name: string;
  readonly reconcile: Reconcile;
  /** Resolves when every cache that `reconcile` reads has synced. The workers start only then; keys enqueued earlier wait. */
  readonly isReady: (signal: AbortSignal) => Promise<void>;
  /** The maximum number of concurrent reconciles. One key is never reconciled concurrently. Default: 1. */
  readonly workers?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the work queue's metrics. Default: none are recorded. */
  readonly metrics?: QueueMetrics;
  /** Sets the delay before a failed key is retried. Default: 5 ms, doubling with each failure of that key up to 1000 s. */
  readonly rateLimiter?: RateLimiter;
  /** A key that has been retried this often in a row waits for its next event. Default: no limit. */
  readonly retriesMax?: number | undefined;
  /** Names the object of a key that keeps failing. The empty key stands for the whole controller. Default: the key, without a kind. */
  readonly objectOf?: ObjectOfKey;
}

/** A work queue and its workers. Add keys to `queue` from event handlers, or use `defineController`, which does that for you. */
export class ReconcileLoop {
  readonly name: string;
  readonly queue: WorkQueue;
  readonly #options: ReconcileLoopOptions;
  readonly #logger: Logger;
  readonly #tasks = new TaskGroup();
  readonly #failures: Failures;
  #sequence = 0;

  constructor(options: ReconcileLoopOptions) {
    this.name = options.name;
    this.#options = options;
    this.#logger = options.logger.child({ controller: options.name });
    const { clock, rateLimiter, metrics = noQueueMetrics, objectOf = (object) => ({ kind: "", object }) } = options;
    this.#failures = new Failures(options.name, objectOf, clock, this.#logger);
    this.queue = new WorkQueue({ clock, metrics, ...(rateLimiter !== undefined && { rateLimiter }) });
  }

  /** Resolves with the error if `isReady` rejects or a worker crashes. A failed reconcile does not count. */
  get failed(): Promise<Error> {
    return this.#tasks.failed;
  }

  /** The keys that keep failing now. */
  failing(): FailingReconcile[] {
    return this.#failures.list();
  }

  /** Starts the workers in the background once `isReady` resolves. Call it once. */
  start(): void {
    this.#tasks.run(this.name, async (signal) => {
      await this.#whenReady(signal);
      // One task per worker, so that each has its own signal.
      for (let n = 1; n <= (this.#options.workers ?? 1); n++) this.#tasks.run(`${this.name} worker ${n}`, (own) => this.#work(own));
    });
  }

  /** Aborts running reconciles and waits for them. Queued keys are dropped. */
  close(): Promise<void> {
    this.queue.shutDown();
    return this.#tasks.close();
  }

  async #whenReady(signal: AbortSignal): Promise<void> {
    const onWait = (): void => this.#failures.onWait("", "its caches to sync");
    onWait();
    // Timers may fire slightly early.
    const timer = this.#options.clock.after(LAGGING_AFTER_MS + 1_000, onWait);
    try {
      await this.#options.isReady(signal);
    } finally {
      timer.cancel();
    }
    this.#failures.onSuccess("");
  }

  async #work(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const item = await this.queue.next();
      if (item === undefined) return;
      try {
        await this.#reconcile(item, signal);
      } finally {
        this.queue.done(item);
      }
    }
  }

  async #reconcile(item: string, signal: AbortSignal): Promise<void> {
    const reconcileID = (this.#sequence += 1);
    const causes = this.queue.takeCauses(item);
    try {
      const result = await this.#options.reconcile(item, signal, causes);
      if (result?.keepsCauses === true) for (const cause of causes) this.queue.addCause(item, cause);
      this.queue.forget(item);
      if (result?.waitingFor === undefined) this.#failures.onSuccess(item);
      else this.#failures.onWait(item, result.waitingFor);
      if (result?.requeueAfterMs !== undefined) this.queue.addAfter(item, result.requeueAfterMs);
    } catch (error) {
      if (signal.aborted) return;
      const fields = { object: item, reconcileID, error: messageOf(error) };
      if (error instanceof TerminalError || this.queue.attempts(item) === this.#options.retriesMax) {
        this.#logger.error("Reconcile failed, will not retry", fields);
        this.queue.forget(item);
        this.#failures.forget(item);
        return;
      }
      // API errors (a conflict, an outage) usually resolve themselves; anything else deserves one stack trace.
      if (isApiError(error) || error instanceof PlanProblem || this.queue.attempts(item) > 0)
        this.#logger.debug("Reconcile failed, will retry", fields);
      else this.#logger.warn("Reconcile failed, will retry", { ...fields, stack: error instanceof Error ? error.stack : undefined });
      for (const cause of causes) this.queue.addCause(item, cause);
      this.queue.addRateLimited(item);
      this.#failures.onFailure(item, error, this.queue.dueMs(item) ?? 0);
    }
  }
}

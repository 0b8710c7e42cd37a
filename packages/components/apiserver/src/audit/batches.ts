// Brings audit events to somebody else, many at a time.
//
// AB1. Requests never wait for it. Of events that are on their way or wait for it there are `eventsMax` at most; more are lost, and the
//      log says how many.
// AB2. A batch goes when it is full, or when its first event has waited long enough; never more of them than `perSecond`, after a burst.
// AB3. A batch that does not arrive is tried again, later each time.
// Source: k8s.io/apiserver plugin/pkg/audit/{buffered,webhook}.
import { type Clock, type Logger, pause, type Timer } from "@lenj/base";
import type { AuditSink } from "./auditor.js";

export interface BatchOptions {
  readonly eventsMax: number;
  readonly batchEventsMax: number;
  readonly waitMsMax: number;
  readonly perSecond: number;
  readonly burst: number;
  readonly retryAfterMs: number;
  /** Brings an EventList, as JSON. Rejects with an Error that says why it did not arrive. */
  readonly send: (list: string, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const attemptsMax = 5;
const backoffFactor = 1.5;
/** For what is left when the server ends. */
const closingMsMax = 5_000;
const tellLossEveryMs = 10_000;

export class AuditBatches implements AuditSink {
  readonly #options: BatchOptions;
  readonly #waiting: string[] = [];
  readonly #underWay = new Set<Promise<void>>();
  /** Ends waits between attempts; each batch gets one more. */
  readonly #ending = new AbortController();
  /** Ends the attempts themselves. */
  readonly #givingUp = new AbortController();
  #held = 0;
  #timer: Timer | undefined;
  /** When the budget of batches is whole again. */
  #rechargedAtMs = 0;
  #lost = 0;
  #telling: Timer | undefined;

  constructor(options: BatchOptions) {
    this.#options = options;
  }

  write(event: string): void {
    const { eventsMax, batchEventsMax, waitMsMax } = this.#options;
    if (this.#held >= eventsMax || this.#ending.signal.aborted) return this.#lose(1, "audit buffer queue blocked");
    this.#held += 1;
    this.#waiting.push(event);
    if (this.#waiting.length === batchEventsMax) this.#sendAll();
    else if (this.#timer === undefined) this.#sendAfter(waitMsMax);
  }

  /** Brings what is left, in one attempt. */
  async close(): Promise<void> {
    const why = "the server is shutting down";
    this.#ending.abort(new Error(why));
    this.#timer?.cancel();
    const last = this.#options.clock.after(closingMsMax, () => this.#givingUp.abort(new Error(why)));
    while (this.#waiting.length > 0) this.#send();
    await Promise.all(this.#underWay);
    last.cancel();
    this.#tell(why);
  }

  #sendAfter(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, () => this.#sendAll());
  }

  #sendAll(): void {
    const { perSecond, burst, clock } = this.#options;
    this.#timer?.cancel();
    this.#timer = undefined;
    while (this.#waiting.length > 0) {
      const nowMs = clock.monotonicMs();
      const next = Math.max(this.#rechargedAtMs, nowMs) + 1_000 / perSecond;
      const earlyMs = next - nowMs - (burst * 1_000) / perSecond;
      if (earlyMs > 0) return this.#sendAfter(earlyMs);
      this.#rechargedAtMs = next;
      this.#send();
    }
  }

  #send(): void {
    const batch = this.#waiting.splice(0, this.#options.batchEventsMax);
    const sent: Promise<void> = this.#deliver(batch).finally(() => {
      this.#held -= batch.length;
      this.#underWay.delete(sent);
    });
    this.#underWay.add(sent);
  }

  async #deliver(batch: readonly string[]): Promise<void> {
    const { send, clock, retryAfterMs } = this.#options;
    const list = `{"kind":"EventList","apiVersion":"audit.k8s.io/v1","metadata":{},"items":[${batch.join(",")}]}`;
    for (let attempt = 1; ; attempt += 1) {
      const isLast = attempt === attemptsMax || this.#ending.signal.aborted;
      try {
        return await send(list, this.#givingUp.signal);
      } catch (error) {
        if (isLast) return this.#lose(batch.length, (error as Error).message);
      }
      await pause(clock, retryAfterMs * backoffFactor ** (attempt - 1), this.#ending.signal);
    }
  }

  #lose(count: number, why: string): void {
    this.#lost += count;
    this.#telling ??= this.#options.clock.after(tellLossEveryMs, () => this.#tell(why));
  }

  #tell(why: string): void {
    this.#telling?.cancel();
    this.#telling = undefined;
    if (this.#lost > 0) this.#options.logger.error("Audit events are lost", { count: this.#lost, why });
    this.#lost = 0;
  }
}

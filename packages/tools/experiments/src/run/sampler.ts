// Repeats a request or check at a fixed rate, whether or not earlier ones have ended, so that a stall counts for as long as it lasts.

import { type Clock, delay, type Timer } from "@lenj/base";
import type { RequestRecord, Series } from "../record.js";
import { repeat, TimeoutError } from "./waiting.js";

export interface SamplerOptions {
  readonly name: string;
  readonly everyMs: number;
  /** Attempts in flight. Further ones are not made, and count as failed. */
  readonly openMax: number;
  readonly attempt: () => Promise<void>;
  /** Attempts change nothing, and a Service spreads them over its endpoints. */
  readonly isBalanced?: boolean;
}

/** These miss one dead endpoint of three in 5 of a million runs. */
const [burstCount, burstEveryMs] = [30, 60];

interface Entry {
  /** Absent while it is in flight. */
  call?: RequestRecord;
}

export class Sampler {
  /** In the order of their start. */
  readonly #entries: Entry[] = [];
  readonly #open = new Set<Promise<void>>();
  #timer: Timer | undefined;
  #nowMs = (): number => 0;
  #hasCaughtUp = false;
  /** When the latest successful attempt ended. */
  succeededMs: number | undefined;

  constructor(readonly options: SamplerOptions) {}

  /** Up to the first that is in flight. */
  get calls(): RequestRecord[] {
    const open = this.#entries.findIndex(({ call }) => call === undefined);
    return this.#entries.slice(0, open < 0 ? undefined : open).map(({ call }) => call as RequestRecord);
  }

  /** All attempts that have ended. */
  observe(): Series {
    return { name: this.options.name, everyMs: this.options.everyMs, calls: this.#entries.flatMap(({ call }) => call ?? []) };
  }

  start(clock: Clock, nowMs: () => number): void {
    this.#nowMs = nowMs;
    this.#timer = repeat(clock, this.options.everyMs, () => void this.#send(true));
    void this.#send(true);
  }

  /** An attempt outside the schedule. Of those that fail only the first is recorded, so that they do not outweigh the scheduled ones. */
  async catchUp(): Promise<void> {
    const isFirst = !this.#hasCaughtUp;
    this.#hasCaughtUp = true;
    await this.#send(isFirst);
  }

  /** After a failure, a few successes may be chance. This makes many attempts, and records none. Resolves with why one failed. */
  async findFailure(clock: Clock, signal: AbortSignal): Promise<string | undefined> {
    const { attempt, everyMs, isBalanced } = this.options;
    if (!isBalanced || everyMs <= burstEveryMs || !this.#entries.some(({ call }) => call?.error !== undefined)) return undefined;
    const errors = await Promise.all(
      Array.from({ length: burstCount }, (_, index) =>
        delay(clock, index * burstEveryMs, signal)
          .then(attempt)
          .then(
            () => [],
            // The user's own rate may be below a limit.
            ({ message }: Error) => (message === "status 429" ? [] : [message]),
          ),
      ),
    );
    const [first, ...more] = errors.flat();
    return first === undefined
      ? undefined
      : `${1 + more.length} of ${burstCount} further attempts failed, first with ${JSON.stringify(first)}`;
  }

  /** Resolves when the last attempt has ended. */
  async close(): Promise<Series> {
    this.#timer?.cancel();
    await Promise.all(this.#open);
    return this.observe();
  }

  async #send(recordsFailure: boolean): Promise<void> {
    const { openMax, attempt } = this.options;
    const atMs = this.#nowMs();
    const entry: Entry = {};
    this.#entries.push(entry);
    const record = (error?: Error & { readonly code?: string }): void => {
      const failure = error && { error: error.message || String(error.code), ...(error instanceof TimeoutError && { isTimeout: true }) };
      entry.call = { atMs, tookMs: this.#nowMs() - atMs, ...failure };
      if (error === undefined) this.succeededMs = this.#nowMs();
      else if (!recordsFailure) this.#entries.splice(this.#entries.lastIndexOf(entry), 1);
    };
    if (this.#open.size >= openMax) return record(new Error(`not sent: ${openMax} earlier requests have no response yet`));
    const call = attempt()
      .then(() => record(), record)
      .finally(() => this.#open.delete(call));
    this.#open.add(call);
    await call;
  }
}

// Repeats a request or check at a fixed rate, whether or not earlier ones have ended, so that a stall counts for as long as it lasts.

import type { Clock, Timer } from "@lenj/base";
import type { RequestRecord, Series } from "../record.js";
import { repeat, TimeoutError } from "./waiting.js";

export interface SamplerOptions {
  readonly name: string;
  readonly everyMs: number;
  /** Attempts in flight. Further ones are not made, and count as failed. */
  readonly openMax: number;
  readonly attempt: () => Promise<void>;
}

export class Sampler {
  /** In the order of their start; undefined while in flight. */
  readonly #calls: (RequestRecord | undefined)[] = [];
  readonly #open = new Set<Promise<void>>();
  #timer: Timer | undefined;
  /** When the latest successful attempt ended. */
  succeededMs: number | undefined;

  constructor(readonly options: SamplerOptions) {}

  /** Up to the first that is in flight. */
  get calls(): RequestRecord[] {
    const open = this.#calls.indexOf(undefined);
    return this.#calls.slice(0, open < 0 ? undefined : open) as RequestRecord[];
  }

  /** All attempts that have ended. */
  observe(): Series {
    return { name: this.options.name, calls: this.#calls.filter((call) => call !== undefined) };
  }

  start(clock: Clock, nowMs: () => number): void {
    const { everyMs, openMax, attempt } = this.options;
    const send = (): void => {
      const atMs = nowMs();
      const index = this.#calls.push(undefined) - 1;
      const record = (error?: Error & { readonly code?: string }): void => {
        const failure = error && { error: error.message || String(error.code), ...(error instanceof TimeoutError && { isTimeout: true }) };
        this.#calls[index] = { atMs, tookMs: nowMs() - atMs, ...failure };
        if (error === undefined) this.succeededMs = nowMs();
      };
      if (this.#open.size >= openMax) return record(new Error(`not sent: ${openMax} earlier requests have no response yet`));
      const call = attempt()
        .then(() => record(), record)
        .finally(() => this.#open.delete(call));
      this.#open.add(call);
    };
    this.#timer = repeat(clock, everyMs, send);
    send();
  }

  /** Resolves when the last attempt has ended. */
  async close(): Promise<Series> {
    this.#timer?.cancel();
    await Promise.all(this.#open);
    return this.observe();
  }
}

// Repeats a request or check at a fixed rate, whether or not earlier ones have ended, so that a stall counts for as long as it lasts.

import { type Clock, delay, type Timer } from "@lenj/base";
import { isFailure, successesMin } from "../judge/outages.js";
import { notSent } from "../judge/rate.js";
import type { RequestRecord, Series } from "../record.js";
import { UnobservedError } from "./pod-checks.js";
import { TimeoutError } from "./waiting.js";

export interface SamplerOptions {
  readonly name: string;
  readonly everyMs: number;
  /** Attempts in flight. Further ones are not made, and count as failed unless the others succeed. */
  readonly openMax: number;
  readonly attempt: () => Promise<void>;
  /** Attempts change nothing, and a Service spreads them over its endpoints. */
  readonly isBalanced?: boolean;
  /** Attempts are commands in a pod, which pile up while it cannot be reached. */
  readonly isInPod?: boolean;
}

/** The pause before an extra attempt: at first, and after one has failed, which a rate limit may have caused. */
const [shortGapMs, longGapMs] = [60, 1_000];
/** After a stall of this process, older attempts are skipped: a larger burst could overload a sound service. */
const lateMsMax = 100;

interface Entry {
  readonly atMs: number;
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
  #gapMs = shortGapMs;
  /** When the latest scheduled attempt began. */
  #tickMs = 0;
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
    const { name, everyMs, isInPod } = this.options;
    return { name, everyMs, ...(isInPod && { isInPod }), calls: this.#entries.flatMap(({ call }) => call ?? []) };
  }

  /** Whether an attempt that began in this time has not ended yet. */
  isWaiting(fromMs: number, untilMs: number): boolean {
    return this.#entries.some(({ atMs, call }) => call === undefined && atMs >= fromMs && atMs < untilMs);
  }

  start(clock: Clock, nowMs: () => number): void {
    this.#nowMs = nowMs;
    const { everyMs } = this.options;
    const startMs = nowMs();
    let next = 0;
    const tick = (): void => {
      this.#tickMs = nowMs();
      // A timer may also fire a little early.
      const last = Math.max(next, Math.floor((this.#tickMs - startMs) / everyMs));
      const first = Math.max(next, last - Math.floor(lateMsMax / everyMs));
      const skipped = first - next;
      next = last + 1;
      this.#timer = clock.after(Math.max(everyMs / 2, startMs + next * everyMs - this.#tickMs), tick);
      for (let index = first; index <= last; index++) void this.#send(true, index === first ? skipped : 0);
    };
    tick();
  }

  /** An attempt outside the schedule. Of those that fail only the first is recorded, so that they do not outweigh the scheduled ones. */
  async catchUp(): Promise<void> {
    const isFirst = !this.#hasCaughtUp;
    this.#hasCaughtUp = true;
    await this.#send(isFirst);
  }

  /**
   * After a failure, a few successes may be chance. This waits for many in a row, and resolves with why one failed instead.
   * A sampler that was never started has seen nothing, so it always does that.
   * Extra attempts shorten the wait. They are not recorded, and begin only while no other is in flight, to spare the service.
   */
  async findFailure(clock: Clock, signal: AbortSignal): Promise<string | undefined> {
    const { attempt, everyMs, isBalanced } = this.options;
    const isStarted = this.#timer !== undefined;
    const hasFailed = this.#entries.some(({ call }) => call?.error !== undefined);
    if (!isBalanced || (isStarted && (everyMs <= shortGapMs || !hasFailed))) return undefined;
    const from = this.#entries.length;
    for (let extras = 0; ; ) {
      const scheduled = this.calls.slice(from);
      const failed = scheduled.find(isFailure);
      if (failed !== undefined) return `failed again, with ${JSON.stringify(failed.error)}`;
      if (scheduled.length + extras >= successesMin) return undefined;
      await delay(clock, this.#gapMs, signal);
      if (isStarted && !this.#hasRoom()) continue;
      const error = await attempt().catch(({ message }: Error) => message);
      if (error === undefined) extras++;
      else if (this.#gapMs === shortGapMs) [this.#gapMs, extras] = [longGapMs, 0];
      else if (error !== "status 429") return `failed again, with ${JSON.stringify(error)}`;
    }
  }

  /** Resolves when the last attempt has ended. */
  async close(): Promise<Series> {
    this.#timer?.cancel();
    await Promise.all(this.#open);
    return this.observe();
  }

  /** Whether an extra attempt would keep its distance from the scheduled ones. */
  #hasRoom(): boolean {
    const sinceMs = this.#nowMs() - this.#tickMs;
    const last = this.#entries.at(-1)?.call;
    if (this.#open.size > 0 || last === undefined || isFailure(last)) return false;
    return sinceMs >= this.#gapMs && sinceMs + Math.max(this.#gapMs, 2 * last.tookMs) <= this.options.everyMs;
  }

  async #send(recordsFailure: boolean, skipped = 0): Promise<void> {
    const { openMax, attempt, isInPod } = this.options;
    const atMs = this.#nowMs();
    const entry: Entry = { atMs };
    this.#entries.push(entry);
    const record = (error?: Error & { readonly code?: string }): void => {
      const failure = error && {
        error: error.message || String(error.code),
        ...(error instanceof TimeoutError && { isTimeout: true }),
        ...(error instanceof UnobservedError && { isUnobserved: true }),
      };
      entry.call = { atMs, tookMs: this.#nowMs() - atMs, ...failure, ...(skipped > 0 && { skipped }) };
      if (error === undefined) this.succeededMs = this.#nowMs();
      else if (!recordsFailure) this.#entries.splice(this.#entries.lastIndexOf(entry), 1);
    };
    if (this.#open.size >= openMax)
      return record(new (isInPod ? UnobservedError : Error)(`${notSent}${openMax} earlier requests have no response yet`));
    const call = attempt()
      .then(() => record(), record)
      .finally(() => this.#open.delete(call));
    this.#open.add(call);
    await call;
  }
}

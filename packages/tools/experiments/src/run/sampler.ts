// Repeats a request or check at a fixed rate, whether or not earlier ones have ended, so that a stall counts for as long as it lasts.
//
// S1. More attempts than the file asks for could break a sound service. Only a slower series gets extra ones after the run, up to one a second.
import { type Clock, delay, type Timer } from "@lenj/base";
import { isFailure } from "../judge/calls.js";
import type { RequestRecord, Series } from "../record.js";
import { UnobservedError } from "./pod-checks.js";
import { StatusError } from "./requests.js";
import { TimeoutError } from "./waiting.js";

export interface SamplerOptions {
  readonly name: string;
  readonly everyMs: number;
  /** Attempts in flight. Further ones are not made, so their outcome is unknown. */
  readonly openMax: number;
  readonly attempt: () => Promise<void>;
  /** Attempts change nothing, and a Service spreads them over its endpoints. */
  readonly isBalanced?: boolean;
  /** Attempts are HTTP requests that may change something. */
  readonly isWrite?: boolean;
  /** Attempts are commands in a pod. */
  readonly isInPod?: boolean;
}

/** So many successes in a row miss one dead endpoint of three in 5 of a million runs. */
export const successesMin = 30;
/** After the end, a series with a longer interval gets extra attempts. */
export const denseMsMax = 1_000;
/** At this interval, the calm after a run has enough attempts to show a dead endpoint. */
const quickMsMax = 60;
/** How long the run waits for a scheduled write, instead of making an extra one. */
const writeWaitMsMax = 30_000;
/** After a stall of this process, older attempts are skipped: a larger burst could overload a sound service. */
const lateMsMaxOf = (everyMs: number): number => Math.min(denseMsMax, Math.max(100, 10 * everyMs));

interface Entry {
  readonly atMs: number;
  /** Absent while it is in flight. */
  call?: RequestRecord;
}

export class Sampler {
  /** In the order of their start. */
  readonly #entries: Entry[] = [];
  readonly #open = new Set<Promise<unknown>>();
  #timer: Timer | undefined;
  #hasCaughtUp = false;
  /** The service has refused an extra attempt as one too many. */
  #isLimited = false;
  /** The attempt that began last. */
  #latest: { readonly atMs: number; readonly ended: Promise<RequestRecord> } | undefined;
  /** When the latest scheduled attempt began. */
  #tickMs = 0;
  /** When the latest successful attempt ended. */
  succeededMs: number | undefined;

  constructor(
    readonly options: SamplerOptions,
    private readonly time: { readonly clock: Clock; readonly nowMs: () => number },
  ) {}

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

  start(): void {
    const { clock, nowMs } = this.time;
    const { everyMs } = this.options;
    const startMs = nowMs();
    let next = 0;
    const tick = (): void => {
      this.#tickMs = nowMs();
      // A timer may also fire a little early.
      const last = Math.max(next, Math.floor((this.#tickMs - startMs) / everyMs));
      const first = Math.max(next, last - Math.floor(lateMsMaxOf(everyMs) / everyMs));
      const skipped = first - next;
      next = last + 1;
      this.#timer = clock.after(Math.max(everyMs / 2, startMs + next * everyMs - this.#tickMs), tick);
      for (let index = first; index <= last; index++) this.#send(() => true, index === first ? skipped : 0);
    };
    tick();
  }

  /** The result of the latest attempt, which began at `sinceMs` or later. S1 */
  async observeLatest(sinceMs: number, signal: AbortSignal): Promise<RequestRecord> {
    for (;;) {
      const hasPassed = this.#timer !== undefined && this.#entries.slice(-1).some(({ atMs, call }) => atMs >= sinceMs && !call?.error);
      if (!hasPassed && this.#hasRoom(sinceMs)) this.#sendExtra(sinceMs);
      if (this.#latest !== undefined && this.#latest.atMs >= sinceMs) return await this.#latest.ended;
      await delay(this.time.clock, quickMsMax, signal);
    }
  }

  /**
   * After a failure, a few successes may be chance. This waits for many in a row, and resolves with why one failed instead.
   * A sampler that was never started has seen nothing, so it always does that.
   */
  async findFailure(signal: AbortSignal): Promise<string | undefined> {
    const { everyMs, isBalanced } = this.options;
    const hasFailed = this.#entries.some(({ call }) => call?.error !== undefined);
    if (!isBalanced || (this.#timer !== undefined && (everyMs <= quickMsMax || !hasFailed))) return undefined;
    const from = this.#entries.length;
    // At the rate of a sparse schedule alone, it would take many minutes.
    for (const seen = new Set<RequestRecord>(); seen.size < successesMin && !(this.#isLimited && this.#timer);) {
      await delay(this.time.clock, quickMsMax, signal);
      if (this.#hasRoom(0)) this.#sendExtra(0);
      for (const call of [await this.observeLatest(0, signal), ...this.calls.slice(from)]) seen.add(call);
      const failed = [...seen].find((call) => isFailure(call) && !call.isUnobserved);
      if (failed !== undefined) return `failed again, with ${JSON.stringify(failed.error)}`;
    }
    return undefined;
  }

  /** Resolves when the last attempt has ended. */
  async close(): Promise<Series> {
    this.#timer?.cancel();
    await Promise.all(this.#open);
    return this.observe();
  }

  /** Whether an extra attempt would keep its distance from the others. */
  #hasRoom(sinceMs: number): boolean {
    const [{ everyMs }, nowMs] = [this.options, this.time.nowMs()];
    const idleMs = nowMs - (this.#latest?.atMs ?? Number.NEGATIVE_INFINITY);
    if (this.#timer === undefined) return idleMs >= Math.min(everyMs, denseMsMax);
    if (this.options.isWrite && everyMs <= writeWaitMsMax) return false;
    const last = this.#entries.at(-1)?.call;
    const neededMs = Math.max(denseMsMax / 2, last === undefined || isFailure(last) ? 0 : last.tookMs);
    return idleMs >= denseMsMax && !this.#isLimited && !this.isWaiting(sinceMs, nowMs) && nowMs + neededMs <= this.#tickMs + everyMs;
  }

  /** Only the first failure and the first success since `sinceMs` are recorded, so that they do not outweigh the scheduled ones. */
  #sendExtra(sinceMs: number): void {
    const [isBehind, isFirst] = [(this.succeededMs ?? -1) < sinceMs, !this.#hasCaughtUp];
    this.#hasCaughtUp = true;
    this.#send((call, error) => {
      this.#isLimited ||= error instanceof StatusError && error.status === 429;
      return isBehind && !this.#isLimited && (isFirst || !isFailure(call));
    });
  }

  #send(isKept: (call: RequestRecord, error?: Error) => boolean, skipped = 0): void {
    const { openMax, attempt } = this.options;
    const { nowMs } = this.time;
    const atMs = nowMs();
    const entry: Entry = { atMs };
    this.#entries.push(entry);
    const isUnsent = this.#open.size >= openMax;
    const record = (error?: Error & { readonly code?: string }): RequestRecord => {
      const failure = error && {
        error: error.message || String(error.code),
        ...(error instanceof TimeoutError && { isTimeout: true }),
        ...(error instanceof UnobservedError && { isUnobserved: true }),
      };
      entry.call = { atMs, tookMs: nowMs() - atMs, ...failure, ...(skipped > 0 && { skipped }) };
      if (error === undefined) this.succeededMs = nowMs();
      if (!isKept(entry.call, error)) this.#entries.splice(this.#entries.lastIndexOf(entry), 1);
      return entry.call;
    };
    if (isUnsent) {
      record(new UnobservedError(`not sent: ${openMax} earlier requests have no response yet`));
      return;
    }
    const ended = attempt()
      .then(() => record(), record)
      .finally(() => this.#open.delete(ended));
    this.#open.add(ended);
    this.#latest = { atMs, ended };
  }
}

// The time in which the host or Lenj itself may have delayed a call, or made it fail. Pure.
import { countBefore, groupBy } from "@lenj/base";
import type { BlindSpan } from "../record.js";
import { seconds } from "./findings.js";

/** A quick failure or a problem is blamed on blind time only if that fills half of such a moment before it. */
export const momentMs = 1_000;
const causes: Readonly<Record<BlindSpan["cause"], string>> = {
  stall: "Lenj itself did not run",
  relay: "Lenj could not keep up with the load",
  saturation: "the host was saturated",
  overrun: "a fault outlasted its `for`",
  exec: "a fault held up `kubectl exec`",
};

export class BlindTime {
  /** In order and without overlaps, each with the sum of those before it. */
  readonly #merged: { readonly fromMs: number; untilMs: number; readonly sumMs: number }[] = [];

  constructor(readonly spans: readonly BlindSpan[] = []) {
    for (const { fromMs, untilMs } of spans.toSorted((one, other) => one.fromMs - other.fromMs)) {
      const last = this.#merged.at(-1);
      if (last !== undefined && fromMs <= last.untilMs) last.untilMs = Math.max(last.untilMs, untilMs);
      else this.#merged.push({ fromMs, untilMs, sumMs: this.#sumUntil(fromMs) });
    }
  }

  /** The part of this time that was not blind. */
  clearMs(fromMs: number, untilMs: number): number {
    return Math.max(0, untilMs - fromMs - (this.#sumUntil(untilMs) - this.#sumUntil(fromMs)));
  }

  /** Whether at least half of the `lengthMs` until `untilMs` were blind. */
  covers(untilMs: number, lengthMs: number): boolean {
    return 2 * this.clearMs(untilMs - lengthMs, untilMs) <= lengthMs;
  }

  /** The least time to recover, if a problem was seen at each of `unhealthyMs`. One that was seen in blind time may have been the host's. */
  leastRecoveryMs(endedMs: number, unhealthyMs: readonly number[]): number {
    return this.clearMs(endedMs, unhealthyMs.findLast((atMs) => !this.covers(atMs, momentMs)) ?? endedMs);
  }

  /** One clause for each cause that took a noticeable time. */
  describe(): string[] {
    return [...groupBy(this.spans, ({ cause }) => cause)].flatMap(([cause, some]) => {
      const time = seconds(new BlindTime(some).#sumUntil(Number.MAX_SAFE_INTEGER));
      return time === seconds(0) ? [] : `${causes[cause]} for ${time}`;
    });
  }

  #sumUntil(atMs: number): number {
    const span = this.#merged[countBefore(this.#merged, ({ fromMs }) => fromMs <= atMs) - 1];
    return span === undefined ? 0 : span.sumMs + Math.min(atMs, span.untilMs) - span.fromMs;
  }
}

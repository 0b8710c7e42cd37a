// Judges a client's keys one by one: a store can serve most keys while one is locked or read-only for good. Pure.
import { countBefore, groupBy, plural } from "@lenj/base";
import { formatValue, type Operation } from "@lenj/consistency";
import type { Bounds } from "../experiment.js";
import type { RequestRecord, Span } from "../record.js";
import { Findings, seconds } from "./findings.js";
import { calmMs, isFailure, longestOf, wasSound } from "./outages.js";
import { type Disturbances, doubtIntermittence } from "./series.js";

export interface KeyedCall extends RequestRecord, Pick<Operation, "key" | "f" | "process"> {
  /** The client never printed its result. */
  readonly isOpen: boolean;
}

/** Returns since when no fault or step had been in effect at a time. That is later than the time itself while one is, or before the first. */
function quietTimesOf(spans: readonly Span[]): (atMs: number) => number {
  const sorted = spans.toSorted((one, other) => one.fromMs - other.fromMs);
  let endMs = 0;
  const endsMs = sorted.map(({ untilMs }) => (endMs = Math.max(endMs, untilMs)));
  return (atMs) => endsMs[countBefore(sorted, ({ fromMs }) => fromMs <= atMs) - 1] ?? Number.POSITIVE_INFINITY;
}

/**
 * The longest time without a fault in which calls that had succeeded only failed, up to the start of the last of them.
 * One call that blocks proves nothing, because the client may have lost its connection.
 */
function longestQuietOutage(calls: readonly KeyedCall[], quietSince: (atMs: number) => number): RequestRecord {
  let longest = longestOf([]);
  let first: KeyedCall | undefined;
  for (const call of calls.slice(calls.findIndex((one) => !isFailure(one)))) {
    first = isFailure(call) ? (first ?? call) : undefined;
    const atMs = Math.max(first?.atMs ?? call.atMs, quietSince(call.atMs));
    if (call.atMs - atMs > longest.tookMs) longest = { ...first, atMs, tookMs: call.atMs - atMs };
  }
  return longest;
}

const hasHung = ({ isOpen, tookMs }: KeyedCall): boolean => isOpen && tookMs > calmMs;

/** `calls` are in the order of their start. `whole` is what the kinds of operation have shown, which is not reported again for a key. */
export function judgeKeys(
  client: string,
  calls: readonly KeyedCall[],
  bounds: Bounds,
  found: Findings,
  disturbances: Disturbances,
  whole: { readonly hasOutage?: boolean; readonly isDoubted?: boolean } = {},
): void {
  const { spans, firstMs } = disturbances;
  const subject = `client ${client}`;
  const hung = calls.filter(hasHung);
  if (hung[0] !== undefined)
    found.inconclusive.push(
      `${plural(hung.length, "operation")} of ${subject} never returned, the first from ${seconds(hung[0].atMs)}. ` +
        "The store may be stuck, or the connection lost. To tell, give the client a timeout.",
    );
  const keys = [...groupBy(calls, ({ key }) => key).values()];
  const lastFaultMs = spans.reduce((latest, { fromMs }) => Math.max(latest, fromMs), Number.NEGATIVE_INFINITY);
  // A rollout may destroy data at any time until its end.
  const lastEndMs = spans.reduce((latest, { untilMs }) => Math.max(latest, untilMs), Number.NEGATIVE_INFINITY);
  const unread = keys.filter((some) => isUnreadSince(some, lastEndMs)).length;
  if (unread > 0) found.notChecked.push(`whether ${plural(unread, "key")} of ${subject} survived the last fault or step (no later read)`);
  const overwritten = keys.filter(
    (some) => !isUnreadSince(some, lastEndMs) && [lastFaultMs, lastEndMs].some((atMs) => isOverwrittenSince(some, atMs)),
  ).length;
  if (overwritten > 0)
    found.notChecked.push(
      `whether ${plural(overwritten, "key")} of ${subject} survived the last fault or step (overwritten before a read)`,
    );
  found.inconclusive.push(...describeStuckProcess(subject, calls, disturbances));
  if (keys.length < 2 || !wasSound(calls, firstMs)) return;

  const quietSince = quietTimesOf(spans);
  const parts = keys
    .flatMap((some) => [
      { kind: "", some },
      ...Array.from(
        groupBy(some, ({ f }) => f),
        ([f, ofKind]) => ({ kind: `${f} `, some: ofKind }),
      ),
    ])
    .filter(({ some }) => some.some(isFailure) && !some.every(isFailure))
    .map(({ kind, some }) => ({
      about: `${kind}operations of ${subject} on key ${formatValue(some[0]?.key)}`,
      some,
      outage: longestQuietOutage(some, quietSince),
    }))
    .sort((one, other) => other.outage.tookMs - one.outage.tookMs);
  const [worst] = parts;
  const { recoveryMsMax = Number.POSITIVE_INFINITY } = bounds;
  if (whole.hasOutage) return;
  if (worst !== undefined && worst.outage.tookMs > recoveryMsMax) {
    const { atMs, tookMs, error } = worst.outage;
    const text = `${worst.about} failed for ${seconds(tookMs)}, first with ${JSON.stringify(error)}; recovery may take ${seconds(recoveryMsMax)}`;
    const expected = `at most ${seconds(recoveryMsMax)}`;
    found.measure(subject, "longest outage of a key", seconds(tookMs), { expected, isMet: false, findings: [{ atMs, text }] });
    return;
  }
  if (!whole.isDoubted)
    for (const { about, some } of parts) {
      const own = new Findings();
      doubtIntermittence(about, some, bounds, own, disturbances);
      found.inconclusive.push(...own.inconclusive);
      if (own.inconclusive.length > 0) break;
    }
  // A key that failed while the whole store did, and was not tried again, is no sign of anything.
  const recoveredMs = calls.find((call) => !isFailure(call) && call.atMs >= quietSince(Number.POSITIVE_INFINITY))?.atMs ?? Number.NaN;
  const isStuck = ([last, before]: readonly KeyedCall[]): boolean =>
    last !== undefined && (hasHung(last) || (isFailure(last) && last.atMs >= recoveredMs && before !== undefined && isFailure(before)));
  const stuck = parts.find(({ some }) => isStuck(some.slice(-2).reverse()));
  if (stuck !== undefined) found.inconclusive.push(`${stuck.about} were still failing or blocked when the run ended`);
}

/** A process that only times out makes few operations, so those of the others outweigh them. */
function describeStuckProcess(subject: string, calls: readonly KeyedCall[], { spans, firstMs }: Disturbances): string[] {
  const endMs = quietTimesOf(spans)(Number.POSITIVE_INFINITY);
  const late = calls.filter(({ atMs }) => atMs >= endMs);
  const recoveredMs = late.find((call) => !isFailure(call))?.atMs;
  if (recoveredMs === undefined || !wasSound(calls, firstMs)) return [];
  const stuck = [...groupBy(late, ({ process }) => process).values()].find(
    (some) => some.length > 1 && some.every(isFailure) && some.some(({ atMs }) => atMs > recoveredMs + calmMs),
  );
  return stuck ? [`all ${stuck.length} operations of process ${stuck[0]?.process} of ${subject} failed after the last fault or step`] : [];
}

function isUnreadSince(calls: readonly KeyedCall[], sinceMs: number): boolean {
  const served = calls.filter((call) => !isFailure(call));
  return served.some(({ f, atMs }) => f !== "read" && atMs < sinceMs) && !served.some(({ f, atMs }) => f === "read" && atMs >= sinceMs);
}

function isOverwrittenSince(calls: readonly KeyedCall[], sinceMs: number): boolean {
  const served = calls.filter((call) => !isFailure(call));
  return served.some(({ f, atMs }) => f !== "read" && atMs < sinceMs) && served.find(({ atMs }) => atMs >= sinceMs)?.f === "write";
}

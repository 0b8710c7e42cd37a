// Finds the operations that a client stopped trying, as when one of its threads waits or dies. Pure.
import { countBefore, groupBy } from "@lenj/base";
import { formatValue } from "@lenj/consistency";
import type { Bounds } from "../experiment.js";
import type { RequestRecord } from "../record.js";
import { type Findings, seconds } from "./findings.js";
import type { KeyedCall } from "./keys.js";
import { calmMs, chanceOfError, isFailure, pausesOf } from "./outages.js";
import { type Disturbances, denseMsMax } from "./series.js";

/** Fewer calls show no rhythm. */
const callsMin = 3;

interface Lapse {
  readonly fromMs: number;
  readonly untilMs: number;
  /** The longest pause before the first fault or step. */
  readonly usualMs: number;
}

/** The pauses of `some`, up to `endMs`, that neither their rhythm nor a random choice explains. `servedMs` is of all successes. */
function lapsesOf(some: readonly KeyedCall[], servedMs: readonly number[], firstMs: number, endMs: number): Lapse[] {
  const pauses = pausesOf([...some, { atMs: endMs, tookMs: 0 }]);
  const usualMs = pauses.reduce((most, { fromMs, untilMs }) => (untilMs < firstMs ? Math.max(most, untilMs - fromMs) : most), 0);
  const ownMs = some.flatMap((call) => (isFailure(call) ? [] : call.atMs));
  const countUntil = (timesMs: readonly number[], limitMs: number): number => countBefore(timesMs, (ms) => ms <= limitMs);
  return pauses.flatMap(({ fromMs, untilMs }) => {
    const [own, all] = [countUntil(ownMs, fromMs), countUntil(servedMs, fromMs)];
    const chance = (1 - own / (all + 1)) ** Math.max(0, countUntil(servedMs, untilMs) - all - callsMin);
    return own >= callsMin && untilMs - fromMs > 2 * usualMs && chance < chanceOfError / own ? { fromMs, untilMs, usualMs } : [];
  });
}

/** `calls` are in the order of their start. */
export function doubtLapses(
  client: string,
  calls: readonly KeyedCall[],
  bounds: Bounds,
  found: Findings,
  { spans, firstMs, countedUntilMs = Infinity }: Disturbances,
): void {
  const endMs = calls.at(-1)?.atMs ?? 0;
  const servedMs = calls.flatMap((call) => (isFailure(call) ? [] : call.atMs));
  const calmSinceMs = spans.reduce((latest, { untilMs }) => Math.max(latest, untilMs), Number.NEGATIVE_INFINITY);
  const isLate = (some: readonly KeyedCall[]): boolean => some.length >= callsMin && Number(some[0]?.atMs) > firstMs;
  /** None if the client replaces its keys or processes as it goes. */
  const partsOf = (nameOf: (call: KeyedCall) => string): [string, KeyedCall[]][] => {
    const parts = [...groupBy(calls, nameOf)];
    return parts.some(([, some]) => isLate(some)) ? [] : parts;
  };
  const describe = ([what, some]: [string, KeyedCall[]]): string[] =>
    lapsesOf(some, servedMs, firstMs, endMs).flatMap(({ fromMs, untilMs, usualMs }) => {
      const cause = spans.findLast((span) => fromMs + usualMs + calmMs / 2 >= span.fromMs && fromMs < countedUntilMs - calmMs / 2);
      const limitMs = bounds.recoveryMsMax ?? (bounds.availabilityPercentMin === undefined ? Infinity : calmMs);
      if (cause === undefined || (untilMs < endMs && untilMs - Math.max(fromMs, cause.fromMs) <= limitMs)) return [];
      return `client ${client} tried no ${what} from ${seconds(fromMs)} to ${seconds(untilMs)}, around "${cause.name}"`;
    });

  const kinds = [...groupBy(calls, ({ f }) => `${f} operation`)];
  const [lapse] = [...kinds, ...partsOf(({ f, key }) => `${f} operation on key ${formatValue(key)}`)].flatMap(describe);
  if (lapse !== undefined) {
    found.inconclusive.push(`${lapse}, so their recovery is unproven. Keep trying, and print \`invoke\` before connecting or retrying.`);
    return;
  }
  const [ofProcess] = partsOf(({ process }) => `operation in process ${process}`).flatMap(describe);
  if (ofProcess !== undefined) found.notChecked.push(`why ${ofProcess}`);
  for (const [what, some] of kinds)
    if (some.every(({ atMs, tookMs }) => atMs + tookMs < calmSinceMs))
      found.notChecked.push(`recovery of the ${what}s of client ${client} (it tried none after the last fault or step)`);
}

/** A client that waits for its store without printing an operation hides the outage from its bounds. */
export function silenceOf(
  client: string,
  calls: readonly RequestRecord[],
  bounds: Bounds,
  { spans, countedUntilMs = Infinity }: Disturbances,
): string[] {
  const { recoveryMsMax = Number.POSITIVE_INFINITY, availabilityPercentMin } = bounds;
  // It may wait before its last read.
  for (const { fromMs, untilMs } of pausesOf(calls).filter((pause) => pause.fromMs < countedUntilMs - calmMs / 2)) {
    const hidden = spans.findLast((span) => {
      const overlapMs = Math.min(untilMs, span.untilMs) - Math.max(fromMs, span.fromMs);
      const isMostOfIt = span.untilMs - span.fromMs > denseMsMax && overlapMs > 0.8 * (span.untilMs - span.fromMs);
      return untilMs - Math.max(fromMs, span.fromMs) > recoveryMsMax || (availabilityPercentMin !== undefined && isMostOfIt);
    });
    if (hidden !== undefined)
      return [
        `client ${client} had no operation in flight from ${seconds(fromMs)} to ${seconds(untilMs)}, around "${hidden.name}", so its bounds are unproven. Print \`invoke\` before connecting or retrying.`,
      ];
  }
  return [];
}

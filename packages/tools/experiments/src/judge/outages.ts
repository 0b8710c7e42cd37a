// Finds the outages in a series of calls, which are in the order of their start. Pure.
// An outage has the form of a call, which has no error if responses were only late.
import { countBefore } from "@lenj/base";
import type { RequestRecord, Span } from "../record.js";

/** Failures that are further apart, or fewer, are not one outage. */
const [lingeringGapMsMax, lingeringFailuresMin] = [2_000, 3];

/** After a run, everything must stay healthy for this long to count as recovered. */
export const calmMs = 2_000;

export const isFailure = ({ error }: RequestRecord): boolean => error !== undefined;
/** The best case for the calls that could not be made. */
export const asIfPassed = (calls: readonly RequestRecord[]): RequestRecord[] =>
  calls.map((call) => (call.isUnobserved ? { atMs: call.atMs, tookMs: 0, isUnobserved: true } : call));
export const longestOf = (outages: readonly RequestRecord[]): RequestRecord =>
  outages.reduce((longest, one) => (one.tookMs > longest.tookMs ? one : longest), { atMs: 0, tookMs: 0 });

/**
 * Of calls at a fixed rate: from the start of a failed call to the start of the next successful one, or to the end of its last failed call.
 * A call that is still waiting for its timeout does not prolong the outage once a later one has been answered.
 * If the successful call took longer than `hangMs`, the outage lasts until the first answer.
 */
export function longestOutage(calls: readonly RequestRecord[], hangMs = Number.POSITIVE_INFINITY): RequestRecord {
  let answeredMs = Number.POSITIVE_INFINITY;
  const endsMs = calls.toReversed().map((call) => {
    if (isFailure(call)) return Math.min(call.atMs + call.tookMs, answeredMs);
    answeredMs = Math.min(answeredMs, call.atMs + call.tookMs);
    return call.tookMs > hangMs ? answeredMs : call.atMs;
  });
  let longest = longestOf([]);
  let first: RequestRecord | undefined;
  for (const call of calls) {
    const endMs = endsMs.pop() ?? 0;
    if (isFailure(call)) first ??= call;
    if (first === undefined) continue;
    if (endMs - first.atMs > longest.tookMs) longest = { ...first, tookMs: endMs - first.atMs };
    if (!isFailure(call)) first = undefined;
  }
  return longest;
}

/**
 * Of a client's calls: the longest time in which it tried and none succeeded. A call that blocks counts even if it succeeds in the end.
 * The client's own pause before the successful call does not count.
 */
export function longestStall(calls: readonly RequestRecord[]): RequestRecord {
  const successesMs = calls.flatMap((call) => (isFailure(call) ? [] : [call.atMs + call.tookMs])).sort((a, b) => a - b);
  let longest = longestOf([]);
  /** The first of the failed calls since the latest success, and when the last of them ended. */
  let failing: { readonly first: RequestRecord; readonly successes: number; endMs: number } | undefined;
  for (const call of calls) {
    const successes = countBefore(successesMs, (endMs) => endMs < call.atMs);
    const endMs = Math.min(call.atMs + call.tookMs, successesMs[successes] ?? Number.POSITIVE_INFINITY);
    if (failing?.successes !== successes) failing = isFailure(call) ? { first: call, successes, endMs } : undefined;
    if (failing !== undefined && isFailure(call)) failing.endMs = Math.max(failing.endMs, endMs);
    const start = failing?.first ?? call;
    const tookMs = endMs - start.atMs - Math.max(0, call.atMs - (failing?.endMs ?? call.atMs));
    if (tookMs > longest.tookMs) longest = { ...start, tookMs };
  }
  return longest;
}

/** A longer wait for a response is an outage, even if it ends in success. */
export const hangMsMin = 1_000;

/** The longest of the calls that ended before `disturbedMs`, or if there are none, the quickest success. */
export function usualMsOf(calls: readonly RequestRecord[], disturbedMs: number): number {
  const early = calls.filter(({ atMs, tookMs }) => atMs + tookMs < disturbedMs);
  if (early.length > 0) return longestOf(early).tookMs;
  return calls.reduce((least, call) => (isFailure(call) ? least : Math.min(least, call.tookMs)), Infinity);
}

/**
 * Of the successful calls that began in a time: when the last one was released that had been held for much longer than usual.
 * A check with a long timeout does not fail while its service is down, but waits.
 */
export function heldUntilMs(calls: readonly RequestRecord[], { fromMs, untilMs }: Omit<Span, "name">, disturbedMs: number): number {
  const served = calls.filter((call) => !isFailure(call));
  const usualMs = usualMsOf(served, disturbedMs);
  return served
    .filter(({ atMs, tookMs }) => atMs >= fromMs && atMs < untilMs && tookMs > usualMs + Math.max(calmMs, usualMs / 2))
    .reduce((latest, { atMs, tookMs }) => Math.max(latest, atMs + tookMs - usualMs), -Infinity);
}

/** The times in which a client had no call in flight, between two of its calls. */
export function pausesOf(calls: readonly RequestRecord[]): Omit<Span, "name">[] {
  let busyUntilMs = calls[0]?.atMs ?? 0;
  return calls.flatMap(({ atMs, tookMs }) => {
    const fromMs = busyUntilMs;
    busyUntilMs = Math.max(busyUntilMs, atMs + tookMs);
    return atMs - fromMs > hangMsMin ? [{ fromMs, untilMs: atMs }] : [];
  });
}

/** So many successes in a row miss one dead endpoint of three in 5 of a million runs. */
export const successesMin = 30;

/** The calls of the load that had ended before the first fault or step. */
export const earlyCallsOf = (calls: readonly RequestRecord[], disturbedMs: number): RequestRecord[] =>
  calls.filter(({ atMs, tookMs }) => atMs >= 0 && atMs + tookMs < disturbedMs);

/** Whether nothing failed before the first fault or step, or had long stopped failing, so that later failures are theirs. */
export const wasSound = (calls: readonly RequestRecord[], disturbedMs: number): boolean =>
  !earlyCallsOf(calls, disturbedMs).slice(-successesMin).some(isFailure);

/** A recovery check cannot tell a lower share of failures from a service's usual errors. Only a bound on availability judges those. */
const rareShareMax = 0.05;

/** Failures that follow each other closely, with successes between them or not. */
interface Burst {
  readonly first: RequestRecord;
  last: RequestRecord;
  failures: number;
  /** From the first failure to the last. */
  calls: number;
}

const isSoon = (fromMs: number, untilMs: number): boolean => untilMs - fromMs <= lingeringGapMsMax;

/** `isClose` tells whether two failures belong together. */
function burstsOf(calls: readonly RequestRecord[], isClose: (fromMs: number, untilMs: number, successes: number) => boolean): Burst[] {
  const bursts: Burst[] = [];
  let successes = 0;
  for (const call of calls) {
    if (!isFailure(call)) {
      successes++;
      continue;
    }
    const open = bursts.at(-1);
    if (open !== undefined && isClose(open.last.atMs, call.atMs, successes))
      Object.assign(open, { last: call, failures: open.failures + 1, calls: open.calls + successes + 1 });
    else bursts.push({ first: call, last: call, failures: 1, calls: 1 });
    successes = 0;
  }
  return bursts.filter(({ failures }) => failures >= lingeringFailuresMin);
}

const isRare = ({ failures, calls }: Burst): boolean => failures < rareShareMax * calls;

/**
 * The longest time for which some calls kept failing while no fault or step was in effect, as with one dead endpoint of three.
 * They may begin late, as when a restarted pod is Ready too early.
 */
export function longestLingering(calls: readonly RequestRecord[], spans: readonly Span[], disturbedMs: number): RequestRecord {
  if (!wasSound(calls, disturbedMs)) return longestOf([]);
  const sorted = spans.toSorted((one, other) => one.fromMs - other.fromMs);
  const positionOf = (timeMs: number): number => countBefore(calls, ({ atMs }) => atMs < timeMs);
  // A service's usual, rare errors do not prolong an outage.
  const successesMax = earlyCallsOf(calls, disturbedMs).some(isFailure) ? 2 * luckySuccessesMax : Infinity;
  const isClose = (fromMs: number, untilMs: number, successes: number): boolean => isSoon(fromMs, untilMs) && successes <= successesMax;
  let quietMs = 0;
  const outages = sorted.flatMap(({ untilMs }, index) => {
    quietMs = Math.max(quietMs, untilMs);
    return burstsOf(calls.slice(positionOf(quietMs), positionOf(sorted[index + 1]?.fromMs ?? Infinity)), isClose).flatMap((burst) => {
      const isLate = burst.first.atMs - quietMs > lingeringGapMsMax;
      // Only if failures alternate with successes may those before the first have been luck.
      const atMs = isLate || burst.failures === burst.calls ? burst.first.atMs : quietMs;
      return isLate && isRare(burst) ? [] : [{ ...burst.first, atMs, tookMs: burst.last.atMs - atMs }];
    });
  });
  return longestOf(outages);
}

/** With one dead endpoint of three, more successes in a row follow 6% of the failures. */
const luckySuccessesMax = 6;
/** A fault has effects before the lab confirms it. */
const startSlackMs = 500;

/** Whether a burst is several outages, each of which began with a fault or step, after more successes than luck explains. */
function isSeparate(burst: Burst, calls: readonly RequestRecord[], spans: readonly Span[]): boolean {
  const first = calls.indexOf(burst.first);
  const own = calls.slice(first, first + burst.calls);
  return (
    burst.failures < burst.calls &&
    own.every((call, at) => {
      const before = own.slice(Math.max(0, at - luckySuccessesMax - 1), at).map(isFailure);
      if (!isFailure(call) || before.at(-1)) return true;
      return !before.includes(true) && spans.some(({ fromMs }) => Math.abs(call.atMs - fromMs) <= startSlackMs);
    })
  );
}

/** Intermittent failures. `suspect` is a fault or step that they outlasted, and that may be their cause. */
export interface Intermittence extends Omit<Span, "name"> {
  readonly suspect?: Span | undefined;
}

/**
 * The intermittent failures that went on for longer than `limitMs`, whatever was in effect meanwhile. If a fault or step began just
 * before them, those that began earlier are not suspected.
 */
export function intermittencesOf(calls: readonly RequestRecord[], spans: readonly Span[], limitMs: number): Intermittence[] {
  const isClose = (fromMs: number, untilMs: number, successes: number): boolean =>
    isSoon(fromMs, untilMs) ||
    (successes <= luckySuccessesMax && !spans.some((span) => span.fromMs > fromMs && span.fromMs <= untilMs + startSlackMs));
  return burstsOf(calls, isClose).flatMap((burst) => {
    const [fromMs, untilMs] = [burst.first.atMs, burst.last.atMs];
    const earlier = spans.filter((span) => span.fromMs <= untilMs);
    if (isRare(burst) || untilMs - fromMs <= limitMs || earlier.length === 0 || isSeparate(burst, calls, earlier)) return [];
    const recent = earlier.filter((span) => span.fromMs >= fromMs - lingeringGapMsMax);
    const hasTrigger = recent.some((span) => span.fromMs <= fromMs + burst.first.tookMs + startSlackMs);
    const outlasted = (hasTrigger ? recent : earlier).filter((span) => untilMs - span.untilMs > limitMs);
    return [{ fromMs, untilMs, suspect: outlasted.findLast((span) => span.fromMs <= fromMs) ?? outlasted[0] }];
  });
}

/** How many calls failed after the first `successesMin` successes in a row, if those failures are rare. Otherwise 0. */
export function countRareFailures(calls: readonly RequestRecord[]): number {
  let successes = 0;
  const recovered = calls.findIndex((call) => {
    successes = isFailure(call) ? 0 : successes + 1;
    return successes === successesMin;
  });
  const since = recovered < 0 ? [] : calls.slice(recovered + 1 - successesMin);
  const failed = since.filter(isFailure).length;
  return failed < rareShareMax * since.length ? failed : 0;
}

export const chanceOfError = 1e-5;
const [recentFailures, separateOutagesMin] = [10, 3];

/** False while the successes since the last failure could be chance, because the latest failures alternated with successes. */
export function hasSettled(calls: readonly RequestRecord[]): boolean {
  const positions = calls.flatMap((call, position) => (isFailure(call) ? [position] : [])).slice(-recentFailures);
  const [first = 0, last = 0] = [positions[0], positions.at(-1)];
  if (positions.filter((position) => !positions.includes(position - 1)).length < separateOutagesMin) return true;
  const share = (positions.length - 1) / (last - first);
  return share < rareShareMax || (1 - share) ** (calls.length - 1 - last) < chanceOfError;
}

/**
 * The last time that calls failed again after `calmSinceMs`, when the last fault or step ended, although they had succeeded for a while.
 * A service that does so at regular intervals looks healthy between two outages, so that counts as over only once it is `isOutlasted`.
 */
export function findRelapse(calls: readonly RequestRecord[], calmSinceMs: number): { atMs: number; isOutlasted: boolean } | undefined {
  const late = calls.filter(({ atMs }) => atMs >= calmSinceMs);
  if (countRareFailures(late) > 0) return undefined;
  let [healthySinceMs, relapseMs, longestMs] = [Number.NaN, Number.NaN, 0];
  for (const call of late) {
    if (!isFailure(call)) healthySinceMs ||= call.atMs;
    else {
      if (call.atMs - healthySinceMs > calmMs) [relapseMs, longestMs] = [call.atMs, Math.max(longestMs, call.atMs - healthySinceMs)];
      healthySinceMs = Number.NaN;
    }
  }
  return longestMs === 0 ? undefined : { atMs: relapseMs, isOutlasted: (late.at(-1)?.atMs ?? 0) - healthySinceMs > 2 * longestMs + calmMs };
}

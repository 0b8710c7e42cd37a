// Judges availability, latency and outages of a series of requests, probe results or operations. Pure.
import type { Bounds, Expectations } from "../experiment.js";
import type { RequestRecord, Series, Span, Stall } from "../record.js";
import { abridge, callsAround, type Finding, Findings, type Measure, seconds } from "./findings.js";
import { doubtSilence, findSilences } from "./hangs.js";
import { doubtLatency, judgeLatency, noteSlowTime } from "./latency.js";
import {
  asIfPassed,
  calmMs,
  earlyCallsOf,
  intermittencesOf,
  isFailure,
  longestLingering,
  longestOf,
  longestOutage,
  longestStall,
  successesMin,
  wasSound,
} from "./outages.js";
import { withoutStalls } from "./stalls.js";

export interface RequestFigures {
  readonly name: string;
  readonly requests: number;
  readonly failed: number;
  /** Checks that could not run in their pod, if they do not count as failed. The other figures are then the best case. */
  readonly unobserved?: number;
  readonly longestOutageMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

type SeriesBounds = Bounds & Pick<Expectations, "failedRequestsMax" | "failedRequestsPercentMax">;

/** A series with a longer interval can miss a whole fault. */
export const denseMsMax = 1_000;

const wording = {
  requests: { subject: "requests to", one: "request to", many: "requests to" },
  probe: { subject: "probe", one: "check of probe", many: "checks of probe" },
  client: { subject: "client", one: "operation of client", many: "operations of client" },
};

export const remedies = { requests: "Raise `perSecond`.", probe: "Lower `every`.", client: "" };

/** What disturbed the run. */
export interface Disturbances {
  readonly spans: readonly Span[];
  /** When the first fault or step was requested. */
  readonly firstMs: number;
  /** Later successes cannot improve a share or a percentile, or a slow recovery would. */
  readonly countedUntilMs?: number | undefined;
  /** Given only to judge the best case. */
  readonly stalls?: readonly Stall[] | undefined;
}

/** The calls up to `untilMs`, or up to the later one at which the share of failures was highest. */
function countedOf(calls: readonly RequestRecord[], untilMs = Number.POSITIVE_INFINITY): RequestRecord[] {
  let [failed, length, share] = [0, 0, 0];
  for (const [index, call] of calls.entries()) {
    if (isFailure(call)) failed++;
    if (call.atMs <= untilMs || (isFailure(call) && failed / (index + 1) >= share)) [length, share] = [index + 1, failed / (index + 1)];
  }
  return calls.slice(0, length);
}

/** Checks that could not run count as failures, unless a bound is violated. Then only the observed failures can make it a violation. */
export function judgeProbe(series: Series, bounds: SeriesBounds, found: Findings, disturbances: Disturbances): RequestFigures {
  const { name, calls } = series;
  const unobserved = calls.filter(({ isUnobserved }) => isUnobserved);
  if (unobserved.length === 0) return judgeSeries(series, "probe", bounds, found, disturbances);
  const worstCase = new Findings();
  judgeSeries(series, "probe", bounds, worstCase, disturbances);
  const text = `${unobserved.length} of ${calls.length} checks of probe ${name} could not run${series.isInPod === true ? " in their pod, or were held up on their way" : ""}`;
  if (worstCase.violations.length === 0) {
    found.notChecked.push(`the service while ${text} (they count as failed or slow)`);
    return judgeSeries(series, "probe", bounds, found, disturbances);
  }
  const remedy = series.isInPod ? " Use a network probe, a pod that stays up and reachable, or a longer `every`." : "";
  found.inconclusive.push(
    `${text}, first with ${JSON.stringify(unobserved[0]?.error ?? "a late response")}. They are not counted as failed.${remedy}`,
  );
  const bestCase = new Findings();
  const figures = judgeSeries({ ...series, calls: asIfPassed(calls) }, "probe", bounds, bestCase, disturbances);
  found.addBestCase(bestCase);
  return { ...figures, unobserved: unobserved.length };
}

/** A run does not wait for every probe, and may be judged later by other bounds. */
const endsInOutage = (calls: readonly RequestRecord[]): boolean =>
  calls.every((call) => isFailure(call) || call.atMs < (calls.at(-1)?.atMs ?? 0) - calmMs / 2) && !calls.every(isFailure);

export function judgeSeries(
  series: Series,
  kind: keyof typeof wording,
  bounds: SeriesBounds,
  found: Findings,
  { spans, firstMs, countedUntilMs, stalls }: Disturbances,
): RequestFigures {
  const { name, everyMs = 0 } = series;
  const calls = withoutStalls(series.calls, stalls, kind === "client");
  const subject = `${wording[kind].subject} ${name}`;
  const failed = calls.filter(isFailure).length;
  if (failed === calls.length) found.inconclusive.push(`no ${wording[kind].one} ${name} succeeded`);
  else if (kind !== "client" && spans.length > 0 && calls.every(({ atMs, tookMs }) => atMs + tookMs < firstMs))
    found.inconclusive.push(`the last ${wording[kind].one} ${name} was before the first fault or step, so it saw none of them`);
  const silences = kind === "client" ? undefined : findSilences(calls, firstMs);
  // A client's lingering failures are reported for their kind of operation.
  const outage = longestOf(
    silences === undefined ? [longestOutage(calls, 0), longestStall(calls)] : [silences.outage, longestLingering(calls, spans, firstMs)],
  );
  const about = `${wording[kind].many} ${name}`;
  const { recoveryMsMax = 0, ...others } = bounds;
  // A measured outage is off by up to one interval.
  const mayExceed = everyMs > denseMsMax && outage.tookMs <= recoveryMsMax && outage.tookMs + everyMs > recoveryMsMax;
  const isTooSparse =
    recoveryMsMax > 0 && (everyMs > recoveryMsMax ? !(outage.tookMs > 1.5 * everyMs || isOneLong(calls, recoveryMsMax)) : mayExceed);
  if (isTooSparse)
    found.inconclusive.push(
      `the ${about} are ${seconds(everyMs)} apart, so they cannot show a recovery within ${seconds(recoveryMsMax)}. ${remedies[kind]}`,
    );
  else if (everyMs > denseMsMax) found.notChecked.push(`outages shorter than ${seconds(everyMs)} (the interval of the ${about})`);
  if (!isTooSparse && outage.tookMs <= recoveryMsMax) doubtSilence(about, silences, bounds, found);
  if (kind === "probe" && recoveryMsMax > 0 && outage.tookMs <= recoveryMsMax && endsInOutage(calls))
    found.inconclusive.push(`the ${about} were still failing when the run ended, so the length of that outage is unknown`);
  if (kind !== "client") doubtRecovery(about, calls, bounds, found, { spans, firstMs });
  if (kind !== "client" && !isTooSparse && outage.tookMs <= recoveryMsMax)
    doubtIntermittence(about, calls, bounds, found, { spans, firstMs });
  judgeAvailability({ subject, about, calls, outage, countedUntilMs }, isTooSparse ? others : bounds, found);
  const latency = judgeLatency(subject, [calls, countedOf(calls, countedUntilMs)], bounds, found);
  if (kind === "client") noteSlowTime(subject, calls, bounds, found);
  else doubtLatency({ subject, about, calls }, spans, bounds, found);
  return {
    name,
    requests: calls.length,
    failed,
    longestOutageMs: outage.tookMs,
    ...latency,
  };
}

/** Whether the share of failures has risen by more than three standard errors. */
function isWorse(late: readonly RequestRecord[], early: readonly RequestRecord[]): boolean {
  const shareOf = (calls: readonly RequestRecord[]): number => calls.filter(isFailure).length / calls.length;
  const pooled = shareOf([...early, ...late]);
  return shareOf(late) - shareOf(early) > 3 * Math.sqrt(pooled * (1 - pooled) * (1 / late.length + 1 / early.length));
}

/** If calls were failing before the first fault, intermittent failures after it prove neither a recovery nor the lack of one. */
export function doubtRecovery(
  about: string,
  calls: readonly RequestRecord[],
  bounds: SeriesBounds,
  found: Findings,
  { spans, firstMs }: Disturbances,
): void {
  if (spans.length === 0 || wasSound(calls, firstMs) || calls.every(isFailure)) return;
  const early = earlyCallsOf(calls, firstMs);
  const reason = `${early.filter(isFailure).length} of ${early.length} had failed before the first fault or step`;
  const sinceMs = Math.max((calls.at(-1)?.atMs ?? 0) - calmMs, ...spans.map(({ untilMs }) => untilMs));
  const isStillFailing = calls.some((call) => isFailure(call) && call.atMs >= sinceMs);
  const since = calls.filter(({ atMs }) => spans.every(({ untilMs }) => atMs >= untilMs));
  // The first half is left to the recovery.
  const late = since.slice(since.length / 2);
  const { recoveryMsMax } = bounds;
  const isUnproven =
    recoveryMsMax === undefined
      ? isStillFailing && failureLimitOf(bounds, 0) === undefined
      : isStillFailing ||
        longestLingering(calls, spans, 0).tookMs > recoveryMsMax ||
        intermittencesOf(calls, spans, recoveryMsMax).some(({ suspect }) => suspect !== undefined);
  if (isUnproven)
    found.inconclusive.push(
      `some ${about} kept failing after the faults, but ${reason}. Begin those after ${successesMin} successes in a row, or bound only \`availability\`.`,
    );
  else if (isStillFailing && isWorse(late, early))
    found.inconclusive.push(
      `${late.filter(isFailure).length} of the last ${late.length} ${about} failed, but only ${reason}. They may not have recovered.`,
    );
  else found.notChecked.push(`intermittent failures of the ${about} (${reason})`);
}

/** For calls that have met their bound on recovery. Intermittent failures are no outage while a fault or step may be causing them. */
export function doubtIntermittence(
  about: string,
  calls: readonly RequestRecord[],
  bounds: SeriesBounds,
  found: Findings,
  { spans, firstMs }: Disturbances,
): void {
  if (bounds.recoveryMsMax === undefined || !wasSound(calls, firstMs)) return;
  const all = intermittencesOf(calls, spans, bounds.recoveryMsMax);
  const worst = all.find(({ suspect }) => suspect !== undefined) ?? all[0];
  if (worst === undefined) return;
  const text = `some ${about} kept failing from ${seconds(worst.fromMs)} to ${seconds(worst.untilMs)}`;
  if (worst.suspect !== undefined)
    found.inconclusive.push(
      `${text}, although "${worst.suspect.name}" had ended at ${seconds(worst.suspect.untilMs)}. That may be a slow recovery from it. ` +
        "To tell, test it with no other fault or step nearby, and with several attempts a second.",
    );
  else if (failureLimitOf(bounds, 0) === undefined) {
    const times = abridge(all.map(({ fromMs, untilMs }) => `from ${seconds(fromMs)} to ${seconds(untilMs)}`)).join(", ");
    found.notChecked.push(
      `that some ${about} kept failing ${times}, between successes (during a fault or step, only \`availability\` bounds that)`,
    );
  }
}

const isOneLong = (calls: readonly RequestRecord[], limitMs: number): boolean =>
  calls.some((call) => isFailure(call) && call.tookMs > limitMs);

export interface Availability extends Pick<Disturbances, "countedUntilMs"> {
  readonly subject: string;
  /** The calls in words: "requests to web". */
  readonly about: string;
  readonly calls: readonly RequestRecord[];
  readonly outage: RequestRecord;
  /** The subject that these calls are a part of. What that has violated is not reported twice. */
  readonly whole?: string;
}

export function judgeAvailability(availability: Availability, bounds: SeriesBounds, found: Findings): void {
  const { subject, about, calls, outage, whole, countedUntilMs } = availability;
  const counted = calls.filter(isFailure).length > (bounds.failedRequestsMax ?? Infinity) ? calls : countedOf(calls, countedUntilMs);
  const total = counted.length;
  const uncounted = total < calls.length ? ` (those after ${seconds(counted.at(-1)?.atMs ?? 0)} do not count)` : "";
  const report = (name: Measure, atMs: number, text: string): Omit<Finding, "check">[] =>
    whole !== undefined && found.isViolated(whole, name) ? [] : [{ atMs, text, operations: callsAround(calls, atMs) }];
  const failures = counted.filter(isFailure);
  const failed = failures.length;
  const { atMs = 0, error } = failures[0] ?? {};
  const limit = failureLimitOf(bounds, total);
  // Rounded down, so that one failure never reads as 100%.
  const percent = Math.floor(((total - failed) * 10_000) / Math.max(1, total)) / 100;
  found.measure(
    subject,
    "availability",
    total === 0 ? "no call before the end" : `${percent}% (${failed} of ${total} failed)`,
    limit !== undefined && {
      expected: limit.expected,
      isMet: failed <= limit.count,
      findings: report(
        "availability",
        atMs,
        `${failed} of ${total} ${about} failed, first with ${JSON.stringify(error)}; ${limit.rule}${uncounted}`,
      ),
    },
  );
  const { recoveryMsMax } = bounds;
  const summary =
    outage.error === undefined
      ? `${about} had no response for ${seconds(outage.tookMs)}`
      : `${about} failed for ${seconds(outage.tookMs)}, first with ${JSON.stringify(outage.error)}`;
  found.measure(
    subject,
    "longest outage",
    seconds(outage.tookMs),
    recoveryMsMax !== undefined && {
      expected: `at most ${seconds(recoveryMsMax)}`,
      isMet: outage.tookMs <= recoveryMsMax,
      findings: report("longest outage", outage.atMs, `${summary}; recovery may take ${seconds(recoveryMsMax)}`),
    },
  );
}

/** The strictest of the bounds on failures, among `total` calls. */
function failureLimitOf(bounds: SeriesBounds, total: number): { count: number; expected: string; rule: string } | undefined {
  const { failedRequestsMax: count, failedRequestsPercentMax: percent, availabilityPercentMin: available } = bounds;
  // 100 - 99.9 is just below 0.1.
  const share = (part: number): number => Math.floor((total * part) / 100 + 1e-6);
  const limits = [
    count !== undefined && { count, expected: `at most ${count} failed`, rule: `at most ${count} may` },
    percent !== undefined && { count: share(percent), expected: `at most ${percent}% failed`, rule: `at most ${percent}% may` },
    available !== undefined && { count: share(100 - available), expected: `at least ${available}%`, rule: `${available}% must succeed` },
  ];
  return limits.filter((limit) => limit !== false).sort((a, b) => a.count - b.count)[0];
}

/** Whether `calls` already violate a bound, even if the rest of the `planned` calls succeed. */
export function isBeyondBounds(calls: readonly RequestRecord[], bounds: SeriesBounds, planned: number): boolean {
  const { count = Number.POSITIVE_INFINITY } = failureLimitOf(bounds, Math.max(planned, calls.length)) ?? {};
  // Later calls may have been answered while the last ones here waited for their timeout.
  const known = calls.map((call) => (call.isTimeout ? { ...call, tookMs: 0 } : call));
  return calls.filter(isFailure).length > count || longestOutage(known).tookMs > (bounds.recoveryMsMax ?? Number.POSITIVE_INFINITY);
}

// Judges the bounds on a series of requests, checks or operations. Pure.
import { type Bounds, type Expectations, type Percentile, percentiles } from "../experiment.js";
import type { Reason } from "../reasons.js";
import type { RequestRecord, Series } from "../record.js";
import type { BlindTime } from "./blind-time.js";
import { callsAround, casesOf, endOf, isFailure } from "./calls.js";
import { type Cases, type Check, decide, type Finding, formatCases, seconds } from "./findings.js";
import { findOutages, longestPossibleOutageMs } from "./outages.js";

export type SeriesBounds = Bounds & Pick<Expectations, "failedRequestsMax" | "failedRequestsPercentMax">;

export interface RequestFigures {
  readonly name: string;
  readonly requests: number;
  /** This and the outage are as observed, also in blind time. */
  readonly failed: number;
  /** The calls that Lenj could not make, or whose result it could not see. */
  readonly unobserved?: number;
  readonly longestOutageMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

/** When and how well the run has watched. */
export interface Watch {
  readonly blind: BlindTime;
  /** A later call counts only against a bound, or a slow recovery would improve a share. */
  readonly countedUntilMs: number;
  readonly stoppedMs: number;
}

type Limit = Readonly<{ count: number; expected: string; rule: string }>;

const unlimited = "unbounded";

export class JudgedSeries {
  readonly cases: Cases<RequestRecord[]>;
  readonly outage: { readonly first?: RequestRecord; readonly tookMs: number };

  /** `subject` is as in "probe home", and `about` as in "checks of probe home". */
  constructor(
    readonly series: Series,
    readonly subject: string,
    readonly about: string,
    readonly watch: Watch,
  ) {
    this.cases = casesOf(series, watch.blind);
    this.outage = findOutages(this.cases[0])
      .map(({ first, untilMs }): JudgedSeries["outage"] => ({ first, tookMs: watch.blind.clearMs(first.atMs, untilMs) }))
      .reduce((longest, one) => (one.tookMs > longest.tookMs ? one : longest), { tookMs: 0 });
  }

  /** The calls with a result, whoever has caused it. */
  get observed(): RequestRecord[] {
    return this.series.calls.filter(({ isUnobserved }) => !isUnobserved);
  }

  get figures(): RequestFigures {
    const [calls, requests] = [this.observed, this.cases[0].length];
    const timesMs = calls.flatMap((call) => (isFailure(call) && !call.isTimeout ? [] : call.tookMs));
    return {
      name: this.series.name,
      requests,
      failed: calls.filter(isFailure).length,
      ...(calls.length < requests && { unobserved: requests - calls.length }),
      longestOutageMs: findOutages(calls).reduce((longest, { first, untilMs }) => Math.max(longest, untilMs - first.atMs), 0),
      medianMs: percentileOf(timesMs, "p50") ?? 0,
      p99Ms: percentileOf(timesMs, "p99") ?? 0,
    };
  }

  checkAvailability(bounds: SeriesBounds): Check {
    const measure = (
      calls: readonly RequestRecord[],
    ): { total: number; failures: RequestRecord[]; percent: string; limit: Limit | undefined } => {
      const counted = calls.filter((call) => call.atMs <= this.watch.countedUntilMs || isFailure(call));
      const [total, failures] = [counted.length, counted.filter(isFailure)];
      // Rounded down, so that one failure never reads as 100%.
      const percent = `${Math.floor(((total - failures.length) * 10_000) / Math.max(1, total)) / 100}%`;
      return { total, failures, percent, limit: failureLimitOf(bounds, total) };
    };
    const [best, worst] = [measure(this.cases[0]), measure(this.cases[1])];
    const counts = formatCases([String(best.failures.length), String(worst.failures.length)]);
    const measured =
      best.total === 0
        ? "no call"
        : `${formatCases([worst.percent, best.percent])} succeeded (${counts} of ${worst.total} counted calls failed)`;
    const { atMs = 0, error } = best.failures[0] ?? {};
    const untilMs = findOutages(this.cases[0]).find(({ failed }) => failed > 0)?.untilMs ?? atMs;
    const text = `${best.failures.length} of ${best.total} ${this.about} failed, first with ${JSON.stringify(error)}; ${best.limit?.rule}`;
    return this.#decide("availability", measured, { atMs, untilMs, text }, best.limit?.expected, [
      best.failures.length <= Number(best.limit?.count),
      worst.total > 0 && worst.failures.length <= Number(worst.limit?.count),
    ]);
  }

  checkOutage({ recoveryMsMax: limitMs }: Bounds): Check {
    const { first, tookMs } = this.outage;
    const worstMs = longestPossibleOutageMs(this.cases[1], this.watch.stoppedMs);
    const measured = formatCases([seconds(tookMs), Number.isFinite(worstMs) ? seconds(worstMs) : unlimited]);
    const what = first?.error === undefined ? "had no response" : "failed";
    const error = first?.error === undefined ? "" : `, first with ${JSON.stringify(first.error)}`;
    const text = `${this.about} ${what} for ${seconds(tookMs)}${error}; recovery may take ${seconds(limitMs ?? 0)}`;
    const expected = limitMs === undefined ? undefined : `at most ${seconds(limitMs)}`;
    const finding = { atMs: first?.atMs ?? 0, untilMs: (first?.atMs ?? 0) + tookMs, text };
    return this.#decide("longest outage", measured, finding, expected, [tookMs <= Number(limitMs), worstMs <= Number(limitMs)]);
  }

  /** A failure counts only if it was too slow. How long a call that timed out would have taken is unknown. */
  checkLatency({ latencyMsMax = {} }: Bounds): Check[] {
    const { blind, countedUntilMs } = this.watch;
    const timed: Cases<RequestRecord[]> = [
      this.cases[0].map((call) => ({ ...call, tookMs: blind.clearMs(call.atMs, endOf(call)) })),
      this.cases[1].map((call) => (call.isTimeout ? { ...call, tookMs: Number.POSITIVE_INFINITY } : call)),
    ];
    return percentiles.flatMap((name) => {
      const limitMs = latencyMsMax[name];
      if (limitMs === undefined) {
        const ms = name === "p50" ? this.figures.medianMs : name === "p99" ? this.figures.p99Ms : 0;
        return ms === 0 ? [] : { subject: this.subject, name: `${name} latency`, measured: `${Math.ceil(ms)} ms` };
      }
      const isCounted = (call: RequestRecord): boolean => call.tookMs > limitMs || (call.atMs <= countedUntilMs && !isFailure(call));
      const [bestMs = 0, worstMs = Number.POSITIVE_INFINITY] = timed.map((calls) =>
        percentileOf(
          calls.flatMap((call) => (isCounted(call) ? call.tookMs : [])),
          name,
        ),
      );
      const measured = formatCases([`${Math.ceil(bestMs)} ms`, Number.isFinite(worstMs) ? `${Math.ceil(worstMs)} ms` : unlimited]);
      const text = `the ${name} latency of ${this.subject} is ${Math.ceil(bestMs)} ms; at most ${limitMs} ms are allowed`;
      const finding = { atMs: timed[0].find(({ tookMs }) => tookMs > limitMs)?.atMs ?? 0, text };
      return this.#decide(`${name} latency`, measured, finding, `at most ${limitMs} ms`, [bestMs <= limitMs, worstMs <= limitMs]);
    });
  }

  /** Whether a bound on failures or on recovery is violated already, even if the rest of the `planned` calls succeed. */
  isBeyond(bounds: SeriesBounds, planned: number): boolean {
    const [calls] = this.cases;
    const limit = failureLimitOf(bounds, Math.max(planned, calls.length));
    return calls.filter(isFailure).length > Number(limit?.count) || this.outage.tookMs > Number(bounds.recoveryMsMax);
  }

  #decide(name: Check["name"], measured: string, finding: Finding, expected: string | undefined, isMet: Cases<boolean>): Check {
    const findings = (): Finding[] => [{ ...finding, operations: callsAround(this.cases[0], finding.atMs) }];
    const reasons = (): Reason[] => {
      const unknown = this.cases[1].filter(({ isUnobserved }) => isUnobserved);
      const example = `${unknown.length} calls are unknown or failed in blind time, the first with ${JSON.stringify(unknown[0]?.error)}`;
      const spacing =
        name === "longest outage" ? ["it may have begun or ended between two calls with a result, so make more of those"] : [];
      const causes = [...(unknown.length > 0 ? [example] : spacing), ...this.watch.blind.describe()].map((cause) => `; ${cause}`).join("");
      return [{ code: "bound-undecided", text: `the ${name} of the ${this.about} is ${measured}, and must be ${expected}${causes}` }];
    };
    return decide({ subject: this.subject, name, measured }, expected !== undefined && { expected, isMet, findings, reasons });
  }
}

const percentileOf = (timesMs: readonly number[], name: Percentile): number | undefined =>
  Float64Array.from(timesMs).sort()[Math.floor((timesMs.length * Number(name.slice(1))) / 100)];

/** The strictest of the bounds on failures, among `total` calls. */
function failureLimitOf(bounds: SeriesBounds, total: number): Limit | undefined {
  const { failedRequestsMax: count, failedRequestsPercentMax: percent, availabilityPercentMin: available } = bounds;
  // 100 - 99.9 is just below 0.1.
  const share = (part: number): number => Math.floor((total * part) / 100 + 1e-6);
  const limits = [
    count !== undefined && { count, expected: `at most ${count} failed`, rule: `at most ${count} may fail` },
    percent !== undefined && { count: share(percent), expected: `at most ${percent}% failed`, rule: `at most ${percent}% may fail` },
    available !== undefined && { count: share(100 - available), expected: `at least ${available}%`, rule: `${available}% must succeed` },
  ];
  return limits.filter((limit) => limit !== false).sort((a, b) => a.count - b.count)[0];
}

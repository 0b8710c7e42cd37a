// Judges availability, latency and outages of a series of requests, probe results or operations. Pure.
import { type Bounds, type Expectations, type Percentile, percentiles } from "../experiment.js";
import type { RequestRecord, Series } from "../record.js";
import { contextCount, type Findings, type OperationRow, seconds } from "./findings.js";

export interface RequestFigures {
  readonly name: string;
  readonly requests: number;
  readonly failed: number;
  readonly longestOutageMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

type SeriesBounds = Bounds & Pick<Expectations, "failedRequestsMax" | "failedRequestsPercentMax">;

const wording = {
  requests: { subject: "requests to", one: "request to", many: "requests to" },
  probe: { subject: "probe", one: "check of probe", many: "checks of probe" },
  client: { subject: "client", one: "operation of client", many: "operations of client" },
};
const isFailure = ({ error }: RequestRecord): boolean => error !== undefined;

export function judgeSeries({ name, calls }: Series, kind: keyof typeof wording, bounds: SeriesBounds, found: Findings): RequestFigures {
  const subject = `${wording[kind].subject} ${name}`;
  const about = `${wording[kind].many} ${name}`;
  const failures = calls.filter(isFailure);
  const failed = failures.length;
  if (failed === calls.length) found.inconclusive.push(`no ${wording[kind].one} ${name} succeeded`);

  const { atMs = 0, error } = failures[0] ?? {};
  const limit = failureLimitOf(bounds, calls.length);
  // Rounded down, so that one failure never reads as 100%.
  const percent = Math.floor(((calls.length - failed) * 10_000) / Math.max(1, calls.length)) / 100;
  found.measure(
    subject,
    "availability",
    `${percent}% (${failed} of ${calls.length} failed)`,
    limit !== undefined && {
      expected: limit.expected,
      isMet: failed <= limit.count,
      findings: [
        {
          atMs,
          text: `${failed} of ${calls.length} ${about} failed, first with ${JSON.stringify(error)}; ${limit.rule}`,
          operations: callsAround(calls, atMs),
        },
      ],
    },
  );

  const outage = longestOutage(calls);
  const { recoveryMsMax } = bounds;
  found.measure(
    subject,
    "longest outage",
    seconds(outage.tookMs),
    recoveryMsMax !== undefined && {
      expected: `at most ${seconds(recoveryMsMax)}`,
      isMet: outage.tookMs <= recoveryMsMax,
      findings: [
        {
          atMs: outage.atMs,
          text: `${about} failed for ${seconds(outage.tookMs)}, first with ${JSON.stringify(outage.error)}; recovery may take ${seconds(recoveryMsMax)}`,
          operations: callsAround(calls, outage.atMs),
        },
      ],
    },
  );
  return { name, requests: calls.length, failed, longestOutageMs: outage.tookMs, ...judgeLatency(subject, calls, bounds, found) };
}

/** Timeouts count with the time that they waited, or a stall would improve the figures. Other failures are left out. */
function judgeLatency(
  subject: string,
  calls: readonly RequestRecord[],
  { latencyMsMax }: Bounds,
  found: Findings,
): Pick<RequestFigures, "medianMs" | "p99Ms"> {
  const timed = calls.filter((call) => !isFailure(call) || call.isTimeout);
  const times = Float64Array.from(timed, ({ tookMs }) => tookMs).sort();
  const at = (name: Percentile): number => times[Math.floor((times.length * Number(name.slice(1))) / 100)] ?? 0;
  for (const name of percentiles) {
    const limitMs = latencyMsMax?.[name];
    if (times.length === 0 || (limitMs === undefined && name !== "p50" && name !== "p99")) continue;
    const measured = `${Math.ceil(at(name))} ms`;
    const { atMs = 0 } = timed.find(({ tookMs }) => tookMs > (limitMs ?? 0)) ?? {};
    found.measure(
      subject,
      `${name} latency`,
      measured,
      limitMs !== undefined && {
        expected: `at most ${limitMs} ms`,
        isMet: at(name) <= limitMs,
        findings: [
          {
            atMs,
            text: `the ${name} latency of ${subject} is ${measured}; at most ${limitMs} ms are allowed`,
            operations: callsAround(calls, atMs),
          },
        ],
      },
    );
  }
  return { medianMs: at("p50"), p99Ms: at("p99") };
}

function callsAround(calls: readonly RequestRecord[], violationMs: number): OperationRow[] {
  const position = calls.findIndex(({ atMs }) => atMs >= violationMs);
  const first = Math.max(0, position - contextCount);
  return calls.slice(first, position + contextCount + 1).map(({ atMs, tookMs, error }, index) => ({
    line: first + index + 1,
    atMs,
    endMs: atMs + tookMs,
    process: "",
    text: "call",
    outcome: error ?? "ok",
    ...(first + index === position && { role: "violation" }),
  }));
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

/** An outage lasts from the start of a failed call to the start of the next successful one, or to the end of its last failed call. */
function longestOutage(calls: readonly RequestRecord[]): RequestRecord {
  let longest: RequestRecord = { atMs: 0, tookMs: 0 };
  let first: RequestRecord | undefined;
  for (const call of calls) {
    if (isFailure(call)) first ??= call;
    if (first === undefined) continue;
    const tookMs = call.atMs + (isFailure(call) ? call.tookMs : 0) - first.atMs;
    if (tookMs > longest.tookMs) longest = { ...first, tookMs };
    if (!isFailure(call)) first = undefined;
  }
  return longest;
}

/** Whether `calls` already violate a bound, even if the rest of the `planned` calls succeed. */
export function isBeyondBounds(calls: readonly RequestRecord[], bounds: SeriesBounds, planned: number): boolean {
  const { count = Number.POSITIVE_INFINITY } = failureLimitOf(bounds, Math.max(planned, calls.length)) ?? {};
  return calls.filter(isFailure).length > count || longestOutage(calls).tookMs > (bounds.recoveryMsMax ?? Number.POSITIVE_INFINITY);
}

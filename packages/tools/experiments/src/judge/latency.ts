// Judges the percentiles of a series of calls. Pure.
import { type Bounds, type Percentile, percentiles } from "../experiment.js";
import type { RequestRecord, Span } from "../record.js";
import { callsAround, type Findings } from "./findings.js";
import { calmMs, isFailure } from "./outages.js";

const lastCallsMin = 3;
const [slowdownFactorMin, slowdownMsMin] = [5, 250];

/** Timeouts count with the time that they waited, or a stall would improve the figures. Other failures are left out. */
const isTimed = (call: RequestRecord): boolean => (isFailure(call) ? Boolean(call.isTimeout || call.isUnknown) : !call.isFinal);

/** Whether a percentile would exceed the limit if the calls that timed out before it had waited longer. */
function isCensored(calls: readonly RequestRecord[], name: Percentile, limitMs: number): boolean {
  const quick = calls.filter(({ tookMs, isTimeout }) => tookMs <= limitMs && !isTimeout).length;
  return calls.length > 0 && quick <= Math.floor((calls.length * Number(name.slice(1))) / 100);
}

const isViolated = (subject: string, found: Findings): boolean => percentiles.some((name) => found.isViolated(subject, `${name} latency`));

/** With a bound, each percentile is the worse of that of all calls, and that of the `counted` ones. */
export function judgeLatency(
  subject: string,
  [calls, counted]: readonly [readonly RequestRecord[], readonly RequestRecord[]],
  { latencyMsMax }: Bounds,
  found: Findings,
): { medianMs: number; p99Ms: number } {
  const timed = calls.filter(isTimed);
  const sorted = [timed, latencyMsMax ? counted.filter(isTimed) : []].map((some) => Float64Array.from(some, ({ tookMs }) => tookMs).sort());
  const at = (name: Percentile): number =>
    Math.max(...sorted.map((times) => times[Math.floor((times.length * Number(name.slice(1))) / 100)] ?? 0));
  for (const name of percentiles) {
    const limitMs = latencyMsMax?.[name];
    if (timed.length === 0 || (limitMs === undefined && name !== "p50" && name !== "p99")) continue;
    const measured = `${Math.ceil(at(name))} ms`;
    const { atMs = 0 } = timed.find(({ tookMs }) => tookMs > (limitMs ?? 0)) ?? {};
    if (limitMs !== undefined && at(name) <= limitMs && [timed, counted.filter(isTimed)].some((some) => isCensored(some, name, limitMs))) {
      found.measure(subject, `${name} latency`, `at least ${measured}`);
      found.inconclusive.push(
        `the ${name} latency of ${subject} is unknown: too many calls timed out before ${limitMs} ms. Run it with a longer timeout.`,
      );
      continue;
    }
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
  const strictestMs = Math.min(...percentiles.flatMap((name) => latencyMsMax?.[name] ?? []));
  const slowErrors = calls.filter((call) => isFailure(call) && !isTimed(call) && call.tookMs > strictestMs).length;
  if (slowErrors > 0)
    found.notChecked.push(`the latency of ${subject} in calls that ended with an error (${slowErrors} took over ${strictestMs} ms)`);
  return { medianMs: at("p50"), p99Ms: at("p99") };
}

/** Many quick calls before a fault can outweigh a service that stays slow after it. Without a bound, a clear slowdown is only noted. */
export function doubtLatency(
  { subject, about, calls }: { readonly subject: string; readonly about: string; readonly calls: readonly RequestRecord[] },
  spans: readonly Span[],
  { latencyMsMax = {} }: Bounds,
  found: Findings,
): void {
  if (spans.length === 0 || isViolated(subject, found)) return;
  const endMs = spans.reduce((latest, { untilMs }) => Math.max(latest, untilMs), 0);
  const timed = calls.filter(isTimed);
  const sinceMs = Math.min(timed.at(-lastCallsMin)?.atMs ?? 0, (timed.at(-1)?.atMs ?? 0) - calmMs);
  const last = timed.filter(({ atMs }) => atMs >= Math.max(endMs, sinceMs));
  const boundMs = Math.min(...percentiles.flatMap((name) => latencyMsMax[name] ?? []));
  const startMs = spans.reduce((earliest, { fromMs }) => Math.min(earliest, fromMs), Infinity);
  const early = Float64Array.from(timed.flatMap(({ atMs, tookMs }) => (atMs + tookMs < startMs ? tookMs : []))).sort();
  const usualMs = Math.ceil(early[early.length >> 1] ?? Infinity);
  const limitMs = Number.isFinite(boundMs) ? boundMs : Math.max(slowdownFactorMin * usualMs, slowdownMsMin);
  const slow = last.filter(({ tookMs }) => tookMs > limitMs).length;
  if (slow <= 1 || slow <= 0.75 * last.length) return;
  if (!Number.isFinite(boundMs))
    found.notChecked.push(
      `why ${slow} of the last ${last.length} ${about} still took over ${limitMs} ms, against ${usualMs} ms at first (no \`latency\` bound)`,
    );
  else
    found.inconclusive.push(
      `${slow} of the last ${last.length} ${about} still took over ${limitMs} ms after the last fault or step, but earlier ones outweigh them in \`latency\`. Let the run last longer after it.`,
    );
}

/** A client makes few operations while they are slow, so a percentile of them can hide a long slowdown (coordinated omission). */
export function noteSlowTime(subject: string, calls: readonly RequestRecord[], { latencyMsMax = {} }: Bounds, found: Findings): void {
  if (isViolated(subject, found)) return;
  const totalMs = calls.reduce((latest, { atMs, tookMs, isFinal }) => (isFinal ? latest : Math.max(latest, atMs + tookMs)), 0);
  for (const name of percentiles) {
    const limitMs = latencyMsMax[name] ?? Infinity;
    let [slowMs, coveredMs] = [0, 0];
    for (const { atMs, tookMs } of calls.filter((call) => isTimed(call) && call.tookMs > limitMs)) {
      slowMs += Math.max(0, atMs + tookMs - Math.max(atMs, coveredMs));
      coveredMs = Math.max(coveredMs, atMs + tookMs);
    }
    const percent = Math.round((100 * slowMs) / totalMs);
    if (slowMs > calmMs && percent > 100 - Number(name.slice(1)))
      found.notChecked.push(
        `the ${name} latency of ${subject} by time (the bound counts operations, but those over ${limitMs} ms filled ${percent}% of the run; use a probe)`,
      );
  }
}

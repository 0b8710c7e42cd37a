// The verdict on an experiment: figures, what was broken, and what had happened just before. Pure.

import type { Expectations } from "../experiment.js";
import type { CounterWrite, ExperimentRecord, History, RequestRecord, TimelineEntry, WriteOutcome } from "../record.js";
import { checkHistory } from "./check-history.js";

/** Of one kind that is broken often only the first are told. */
const breachesShownMax = 20;
/** Entries of a chain of causes. */
const causesMax = 12;

export interface Violation {
  readonly atMs: number;
  readonly text: string;
  /** From the last fault before it to it, in order. */
  readonly causes: readonly TimelineEntry[];
}

export interface RequestFigures {
  readonly name: string;
  readonly requests: number;
  readonly failed: number;
  /** From the first failure to the next success, at its longest. */
  readonly longestOutageMs: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

export interface WriteFigures {
  readonly acknowledged: number;
  /** Expected: writers compete on purpose. */
  readonly conflicts: number;
  readonly refused: number;
  readonly unknown: number;
  /** The longest time in which no write was acknowledged. */
  readonly longestGapMs: number;
  readonly reads: number;
  readonly watchEvents: number;
}

export interface Verdict {
  /** FAILED if there are violations, otherwise INCONCLUSIVE if a fault did not happen or a check saw nothing. */
  readonly result: "PASSED" | "FAILED" | "INCONCLUSIVE";
  readonly passed: boolean;
  readonly violations: readonly Violation[];
  /** Why the run cannot prove what the file asks for. */
  readonly inconclusive: readonly string[];
  /** What the file did not ask for, and so the verdict does not cover. */
  readonly notChecked: readonly string[];
  readonly faultsInjected: number;
  readonly workloadsChecked: number;
  readonly requests: readonly RequestFigures[];
  readonly writes: WriteFigures | undefined;
  /** From the end of the run until all was well. */
  readonly healedAfterMs: number | undefined;
}

export function judge(record: ExperimentRecord, expect: Expectations): Verdict {
  const found: { atMs: number; untilMs?: number; text: string }[] = [];
  const requests = record.requests.map(({ name, calls }) => requestFigures(name, calls));
  for (const [position, { name, calls }] of record.requests.entries())
    found.push(...judgeRequests(requests[position] as RequestFigures, name, calls, expect));
  const writes = record.history && writeFigures(record.history);
  if (writes !== undefined && expect.writeGapMsMax !== undefined && writes.longestGapMs > expect.writeGapMsMax)
    found.push({
      atMs: writes.gapStartMs,
      untilMs: writes.gapStartMs + writes.longestGapMs,
      text: `no write was acknowledged for ${seconds(writes.longestGapMs)}; at most ${seconds(expect.writeGapMsMax)} are allowed`,
    });
  const breaches = record.history === undefined ? [] : checkHistory(record.history);
  found.push(...breaches.slice(0, breachesShownMax));
  if (breaches.length > breachesShownMax)
    found.push({ atMs: record.endedMs, text: `and ${breaches.length - breachesShownMax} more consistency violations` });
  const healedAfterMs = record.healedMs === undefined ? undefined : record.healedMs - record.endedMs;
  if (healedAfterMs === undefined)
    found.push({
      atMs: record.endedMs,
      text: `not healthy ${seconds(expect.healedWithinMs)} after the end: ${record.problems.join("; ")}`,
    });
  else if (healedAfterMs > expect.healedWithinMs)
    found.push({
      atMs: record.endedMs,
      text: `recovery took ${seconds(healedAfterMs)}; at most ${seconds(expect.healedWithinMs)} are allowed`,
    });
  const violations = found
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ atMs, untilMs, text }) => ({ atMs, text, causes: causesOf(atMs, record.timeline, untilMs) }));
  const inconclusive = [
    ...abridge(record.faultsMissed, breachesShownMax),
    ...requests.flatMap((figures) => (figures.failed === figures.requests ? [`no request to ${figures.name} succeeded`] : [])),
    ...(record.history === undefined ? [] : blindSpotsOf(record.history)),
  ];
  const result = violations.length > 0 ? "FAILED" : inconclusive.length > 0 ? "INCONCLUSIVE" : "PASSED";
  return {
    result,
    passed: result === "PASSED",
    violations,
    inconclusive,
    notChecked: notCheckedOf(record, expect),
    faultsInjected: record.faultsInjected,
    workloadsChecked: record.workloadsChecked,
    requests,
    writes: writes && withoutStart(writes),
    healedAfterMs,
  };
}

/** The consistency checks that had nothing to work on. */
function blindSpotsOf({ calls, watches, final }: History): string[] {
  const all = [...calls.values()].flat();
  if (!all.some((call) => call.type === "write" && call.outcome === "acknowledged"))
    return ["no write was acknowledged, so consistency was not checked"];
  const seen = {
    "no read returned a written value, so reads were not checked": all.some((call) => call.type === "read" && (call.state?.value ?? 0) > 0),
    "no competing update was refused with a conflict, so resourceVersion preconditions were not checked": all.some(
      (call) => call.type === "write" && call.outcome === "conflict",
    ),
    "the watch delivered no event, so watches were not checked": watches.some(({ changes }) => changes.length > 0),
    "the objects could not be read after the run, so the last writes were not checked": final !== undefined,
  };
  return Object.entries(seen).flatMap(([text, isSeen]) => (isSeen ? [] : [text]));
}

function notCheckedOf({ history, requests, workloadsSkipped, limits = [] }: ExperimentRecord, expect: Expectations): string[] {
  const hasRequestBound = (expect.failedRequestsMax ?? expect.failedRequestsPercentMax) !== undefined;
  return [
    ...(history === undefined ? ["API consistency (no load.writes)"] : []),
    ...(history !== undefined && expect.writeGapMsMax === undefined ? ["the gap between writes (no expect.writeGap)"] : []),
    ...(requests.length > 0 && !hasRequestBound ? ["the number of failed requests (no expect.failedRequests)"] : []),
    ...(workloadsSkipped.length > 0 ? [`recovery of ${abridge(workloadsSkipped).join(", ")} (unhealthy before the run)`] : []),
    ...limits,
  ];
}

/** The first few entries, and a count of the rest. */
export function abridge(texts: readonly string[], shownMax = 5): string[] {
  return texts.length <= shownMax ? [...texts] : [...texts.slice(0, shownMax), `and ${texts.length - shownMax} more`];
}

function judgeRequests(
  figures: RequestFigures,
  name: string,
  calls: readonly RequestRecord[],
  { failedRequestsMax, failedRequestsPercentMax }: Expectations,
): { atMs: number; text: string }[] {
  const first = calls.find(({ error }) => error !== undefined);
  if (first === undefined) return [];
  const percent = (figures.failed / figures.requests) * 100;
  const allowed =
    failedRequestsMax !== undefined && figures.failed > failedRequestsMax
      ? String(failedRequestsMax)
      : failedRequestsPercentMax !== undefined && percent > failedRequestsPercentMax
        ? `${failedRequestsPercentMax}%`
        : undefined;
  if (allowed === undefined) return [];
  const text = `${figures.failed} of ${figures.requests} requests to ${name} failed, first with ${JSON.stringify(first.error)}; at most ${allowed} may`;
  return [{ atMs: first.atMs, text }];
}

export function requestFigures(name: string, calls: readonly RequestRecord[]): RequestFigures {
  const times = calls.flatMap(({ tookMs, error }) => (error === undefined ? [tookMs] : [])).sort((a, b) => a - b);
  const at = (share: number): number => times[Math.min(times.length - 1, Math.floor(times.length * share))] ?? 0;
  let longestOutageMs = 0;
  let since: number | undefined;
  for (const { atMs, tookMs, error } of calls) {
    if (error !== undefined) since ??= atMs;
    else if (since !== undefined && atMs > since) since = undefined;
    if (since !== undefined) longestOutageMs = Math.max(longestOutageMs, atMs + tookMs - since);
  }
  const failed = calls.length - times.length;
  return { name, requests: calls.length, failed, longestOutageMs, medianMs: at(0.5), p99Ms: at(0.99) };
}

function writeFigures({ calls, watches, stoppedMs }: History): WriteFigures & { readonly gapStartMs: number } {
  const all = [...calls.values()].flat();
  const writes = all.filter((call): call is CounterWrite => call.type === "write");
  const count = (outcome: WriteOutcome): number => writes.filter((write) => write.outcome === outcome).length;
  // A gap that begins during the run counts in full, even if it ends during recovery.
  const acknowledgedMs = writes.filter(({ outcome, endMs }) => outcome === "acknowledged" && endMs <= stoppedMs).map(({ endMs }) => endMs);
  let [longestGapMs, gapStartMs, previousMs] = [0, 0, 0];
  for (const atMs of [...acknowledgedMs.sort((a, b) => a - b), stoppedMs]) {
    if (atMs - previousMs > longestGapMs) [longestGapMs, gapStartMs] = [atMs - previousMs, previousMs];
    previousMs = atMs;
  }
  return {
    acknowledged: count("acknowledged"),
    conflicts: count("conflict"),
    refused: count("refused"),
    unknown: count("unknown"),
    longestGapMs,
    gapStartMs,
    reads: all.length - writes.length,
    watchEvents: watches.reduce((sum, { changes }) => sum + changes.length, 0),
  };
}

function withoutStart({ gapStartMs: _, ...figures }: WriteFigures & { readonly gapStartMs: number }): WriteFigures {
  return figures;
}

/** The fault that lies nearest before `atMs`, or the first between it and `untilMs`, and what followed until then: its last entries. */
export function causesOf(atMs: number, timeline: readonly TimelineEntry[], untilMs: number = atMs): TimelineEntry[] {
  const before = timeline.filter((entry) => entry.atMs <= untilMs);
  const within = before.findIndex((entry) => entry.isFault && entry.atMs >= atMs);
  const fault = within < 0 ? before.findLastIndex(({ isFault }) => isFault) : within;
  const [first, ...rest] = fault < 0 ? [] : before.slice(fault);
  return first === undefined ? [] : [first, ...rest.slice(-(causesMax - 1))];
}

export const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

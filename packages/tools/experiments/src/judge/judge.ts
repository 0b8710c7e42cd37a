// The verdict on an experiment: figures, what was broken, and what had happened just before. Pure.

import { defined } from "@lenj/base";
import type { Bounds, Expectations } from "../experiment.js";
import { describeProblem, isUndecided, type Problem } from "../problems.js";
import type { CounterWrite, ExperimentRecord, FaultRecord, History, Span, Stall, TimelineEntry, WriteOutcome } from "../record.js";
import { checkHistory } from "./check-history.js";
import { type ClientFigures, judgeClient } from "./clients.js";
import { withHeldUpChecks, withoutBlurredBounds } from "./exec-path.js";
import { doubtOverruns, judgeFaults } from "./faults.js";
import { abridge, checkOf, type Finding, Findings, type Measurement, seconds } from "./findings.js";
import { doubtHost } from "./host.js";
import { calmMs, isFailure } from "./outages.js";
import { doubtOverload, judgeAtRate } from "./rate.js";
import { judgeProbe, judgeSeries, type RequestFigures } from "./series.js";
import { doubtStalls } from "./stalls.js";

/** Violations of one kind. */
const breachesShownMax = 20;
/** Entries of a chain of causes. */
const causesMax = 12;
const simultaneousMsMax = 1_000;

export interface Violation extends Omit<Finding, "untilMs"> {
  /** From the last fault or step before it to it, in order. */
  readonly causes: readonly TimelineEntry[];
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
  /** As the lab observed them. */
  readonly faults: readonly (Span & Pick<FaultRecord, "earlyEnd"> & { readonly hits?: number })[];
  readonly workloadsChecked: number;
  readonly measurements: readonly Measurement[];
  readonly requests: readonly RequestFigures[];
  readonly probes: readonly RequestFigures[];
  readonly clients: readonly ClientFigures[];
  readonly writes: WriteFigures | undefined;
  /** From the end of the run until everything was healthy. */
  readonly healedAfterMs: number | undefined;
}

/** `isTimeUp` ends the search for a linearization. */
export function judge(record: ExperimentRecord, given: Expectations, isTimeUp: () => boolean = () => false): Verdict {
  const found = new Findings();
  const expect = record.isInterrupted ? withoutBounds(given) : given;
  if (record.isInterrupted)
    found.inconclusive.push(
      `the run was interrupted ${record.wasRecovering ? "while it waited for recovery" : `at ${seconds(record.endedMs)}`}, so bounds and recovery were not judged`,
    );
  found.inconclusive.push(...abridge(record.workloadsNeverReady ?? []).map((name) => `${name} never became ready, so it was not tested`));
  judgeFaults(record, found);
  found.inconclusive.push(...abridge([...record.faultsMissed, ...(record.deviations ?? [])], breachesShownMax));
  const figures = judgeLoad(record, expect, found, isTimeUp);
  doubtStalls(record, expect, found, (bestCase, relaxed) => {
    const own = new Findings();
    judgeLoad(bestCase, relaxed, own, () => true, record.stalls);
    return own;
  });
  doubtOverruns(record, found);
  doubtHost(record, found);
  const { inconclusive } = found;
  const violations = found.violations
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ untilMs, ...finding }) => {
      // A call may have met a fault that began after it.
      const endMs = finding.operations?.find(({ role }) => role === "violation")?.endMs ?? finding.atMs;
      const causes = withConcurrent(causesOf(finding.atMs, record.timeline, untilMs), finding.atMs, record);
      // Any fault may have done lasting damage.
      const sinceMs = finding.check === checkOf("cluster", "healthy after the end") ? Number.NEGATIVE_INFINITY : finding.atMs;
      const met = record.timeline.filter(({ atMs, isFault, isStep }) => (isFault || isStep) && atMs > sinceMs && atMs <= endMs);
      return { ...finding, causes: [...new Set([...causes, ...met.slice(0, causesMax)])].sort((a, b) => a.atMs - b.atMs) };
    });
  const result = violations.length > 0 ? "FAILED" : inconclusive.length > 0 ? "INCONCLUSIVE" : "PASSED";
  return {
    result,
    passed: result === "PASSED",
    violations,
    inconclusive,
    notChecked: [...notCheckedOf(record, expect), ...found.notChecked],
    faultsInjected: record.faultsInjected,
    faults: (record.faults ?? []).map(({ name, fromMs, untilMs, observed, earlyEnd, detail }) => ({
      name,
      fromMs,
      untilMs,
      ...defined({
        hits:
          observed?.length && observed.every(({ hits }) => hits !== undefined)
            ? observed.reduce((sum, { hits = 0 }) => sum + hits, 0)
            : undefined,
        earlyEnd,
        detail,
      }),
    })),
    workloadsChecked: record.workloadsChecked,
    measurements: found.measurements,
    ...figures,
  };
}

function judgeLoad(
  record: ExperimentRecord,
  expect: Expectations,
  found: Findings,
  isTimeUp: () => boolean,
  stalls?: readonly Stall[],
): Pick<Verdict, "requests" | "probes" | "clients" | "writes" | "healedAfterMs"> {
  const disturbances = {
    spans: [...(record.faults ?? []), ...(record.steps ?? [])],
    firstMs: firstDisturbanceMs(record.timeline),
    countedUntilMs: record.endedMs + calmMs,
    stalls,
  };
  const unused = new Map(Object.entries(expect.named ?? {}));
  const boundsOf = (subject: string): Bounds => (unused.delete(subject) && expect.named?.[subject]) || {};
  const requests = record.requests.map((series) =>
    judgeAtRate(series, "requests", found, disturbances, (made, own) => judgeSeries(made, "requests", expect, own, disturbances)),
  );
  const probes = (record.probes ?? []).map((series) => {
    const bounds = boundsOf(`probe ${series.name}`);
    if (Object.keys(bounds).length === 0 && !record.isInterrupted && series.calls.some(isFailure))
      found.notChecked.push(`the failures of probe ${series.name} (the file has no bound on them)`);
    return judgeAtRate(withHeldUpChecks(series, record), "probe", found, disturbances, (made, own) =>
      judgeProbe(made, bounds, own, disturbances),
    );
  });
  const clients = (record.clients ?? []).map((client) =>
    judgeClient(client, withoutBlurredBounds(client, boundsOf(`client ${client.name}`), record, found), found, disturbances, isTimeUp),
  );
  const writes = record.history && judgeWrites(record.history, expect, found);
  const healedAfterMs = record.isInterrupted ? undefined : judgeRecovery(record, expect, found);
  doubtOverload(record.controls ?? (record.lightControls ?? []).map((call) => ({ ...call, tookMs: 0 })), found, disturbances);
  // Possible when a saved run is judged by another file.
  const absent = [
    ...[...unused].flatMap(([subject, bounds]) => (Object.keys(bounds).length > 0 || subject.startsWith("client ") ? [subject] : [])),
    ...(requests.length === 0 && (hasRequestBound(expect) || expect.latencyMsMax) ? ["requests"] : []),
    ...(writes === undefined && expect.writeGapMsMax !== undefined ? ["writes"] : []),
  ];
  found.inconclusive.push(...absent.map((subject) => `the run has no ${subject} to judge`));
  return { requests, probes, clients, writes, healedAfterMs };
}

/** A run that was cut short can still show an inconsistency. */
function withoutBounds({ healedWithinMs, named = {} }: Expectations): Expectations {
  const kept = Object.entries(named).flatMap(([subject, { allowsStaleReads }]) =>
    allowsStaleReads ? [[subject, { allowsStaleReads }]] : [],
  );
  return { healedWithinMs, named: Object.fromEntries(kept) };
}

/** Infinity if there was no fault or step. */
export const firstDisturbanceMs = (timeline: readonly TimelineEntry[]): number =>
  timeline.reduce(
    (firstMs, { atMs, isFault, isStep }) => (isFault || isStep ? Math.min(firstMs, atMs) : firstMs),
    Number.POSITIVE_INFINITY,
  );

function judgeWrites(history: History, { writeGapMsMax }: Expectations, found: Findings): WriteFigures {
  const { gapStartMs, ...figures } = writeFigures(history);
  const gap = seconds(figures.longestGapMs);
  found.measure(
    "API writes",
    "longest gap",
    gap,
    writeGapMsMax !== undefined && {
      expected: `at most ${seconds(writeGapMsMax)}`,
      isMet: figures.longestGapMs <= writeGapMsMax,
      findings: [
        {
          atMs: gapStartMs,
          untilMs: gapStartMs + figures.longestGapMs,
          text: `no write was acknowledged for ${gap}; at most ${seconds(writeGapMsMax)} are allowed`,
        },
      ],
    },
  );
  const breaches = checkHistory(history);
  const findings = breaches.slice(0, breachesShownMax);
  if (breaches.length > breachesShownMax)
    findings.push({ atMs: history.stoppedMs, text: `and ${breaches.length - breachesShownMax} more consistency violations` });
  found.measure("API writes", "consistency violations", String(breaches.length), { expected: "0", isMet: breaches.length === 0, findings });
  found.inconclusive.push(...blindSpotsOf(history));
  return figures;
}

function judgeRecovery(record: ExperimentRecord, { healedWithinMs }: Expectations, found: Findings): number | undefined {
  const { healedMs, endedMs, problems, probesBefore = [], probesAfter = [] } = record;
  for (const name of probesBefore) found.measure(`probe ${name}`, "before the run", "passes", { expected: "passes", isMet: true });
  const has = (code: Problem["code"], name: string): boolean =>
    problems.some((one) => one.code === code && "name" in one && one.name === name);
  for (const name of probesAfter.filter((one) => !has("probe-unreachable", one))) {
    const isMet = !has("probe-fails", name);
    found.measure(`probe ${name}`, "after the run", isMet ? "passes" : "fails", { expected: "passes", isMet });
  }
  const doubts = healedMs === undefined ? doubtsAboutRecovery(record, healedWithinMs) : [];
  found.inconclusive.push(...doubts);
  if (doubts.length > 0) return undefined;
  const tookMs = healedMs === undefined ? undefined : healedMs - endedMs;
  const text =
    tookMs === undefined
      ? `not healthy ${seconds(record.recoveryWaitMs ?? healedWithinMs)} after the end: ${problems.map(describeProblem).join("; ")}`
      : `recovery took ${seconds(tookMs)}; at most ${seconds(healedWithinMs)} are allowed`;
  found.measure("cluster", "healthy after the end", tookMs === undefined ? "no" : seconds(tookMs), {
    expected: `within ${seconds(healedWithinMs)}`,
    isMet: tookMs !== undefined && tookMs <= healedWithinMs,
    findings: [{ atMs: endedMs, text }],
  });
  return tookMs;
}

/** Why a run that ended unhealthy does not prove a failure to recover. */
function doubtsAboutRecovery({ problems, recoveryWaitMs }: ExperimentRecord, healedWithinMs: number): string[] {
  // Possible when a saved run is judged by another file.
  if (recoveryWaitMs !== undefined && recoveryWaitMs < healedWithinMs)
    return [
      `the run waited only ${seconds(recoveryWaitMs)} of the ${seconds(healedWithinMs)} allowed for recovery: ${problems.map(describeProblem).join("; ")}`,
    ];
  if (!problems.every(isUndecided)) return [];
  const remedyOf = ({ code }: Problem): string => (code === "client-silent" ? " Keep it working until its standard input closes." : "");
  return [...new Set(problems.map((one) => `${describeProblem(one)}, so recovery is unproven.${remedyOf(one)}`))];
}

const hasRequestBound = (expect: Expectations): boolean =>
  (expect.failedRequestsMax ?? expect.failedRequestsPercentMax ?? expect.availabilityPercentMin ?? expect.recoveryMsMax) !== undefined;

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

function notCheckedOf(
  { history, requests, clients = [], workloadsSkipped, limits = [] }: ExperimentRecord,
  expect: Expectations,
): string[] {
  return [
    ...(history === undefined ? ["API consistency (no load.writes)"] : []),
    ...(history !== undefined && expect.writeGapMsMax === undefined ? ["the gap between writes (no expect.writeGap)"] : []),
    ...(requests.length > 0 && !hasRequestBound(expect) ? ["the number of failed requests (no expect.failedRequests)"] : []),
    ...clients
      .filter(
        ({ name }) => (hasRequestBound(expect) || expect.latencyMsMax) && Object.keys(expect.named?.[`client ${name}`] ?? {}).length === 0,
      )
      .map(({ name }) => `bounds on client ${name} (the top-level ones apply only to load.requests; give it its own \`expect\`)`),
    ...(workloadsSkipped.length > 0 ? [`recovery of ${abridge(workloadsSkipped).join(", ")} (unhealthy before the run)`] : []),
    ...limits,
  ];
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

/**
 * The fault or step that lies nearest before `atMs`, or the first between it and `untilMs`, and what followed until then: its last
 * faults and steps, and its last entries. A step is preceded by the last fault before it.
 */
export function causesOf(atMs: number, timeline: readonly TimelineEntry[], untilMs: number = atMs): TimelineEntry[] {
  const before = timeline.filter((entry) => entry.atMs <= untilMs);
  const within = before.findIndex((entry) => (entry.isFault || entry.isStep) && entry.atMs >= atMs);
  const fault = within < 0 ? before.findLastIndex(({ isFault, isStep }) => isFault || isStep) : within;
  const [first, ...rest] = fault < 0 ? [] : before.slice(fault);
  const injection = first?.isFault === false ? before.slice(0, fault).findLast(({ isFault }) => isFault) : undefined;
  const kept = new Set([...rest.filter(({ isFault, isStep }) => isFault || isStep).slice(-causesMax), ...rest.slice(-(causesMax - 1))]);
  return first === undefined ? [] : [...(injection === undefined ? [] : [injection]), first, ...rest.filter((entry) => kept.has(entry))];
}

/** Adds the faults that began together with the first cause, and the earlier faults and steps that were still in effect at `atMs`. Any of them may be to blame. */
function withConcurrent(
  causes: readonly TimelineEntry[],
  atMs: number,
  { timeline, faults = [], steps = [] }: ExperimentRecord,
): TimelineEntry[] {
  const [first] = causes;
  if (first === undefined) return [];
  const earlier = timeline.slice(0, timeline.indexOf(first)).filter(({ isFault }) => isFault);
  const active = faults
    .filter(({ fromMs, untilMs }) => fromMs < first.atMs && untilMs >= atMs)
    .map(({ targets, fromMs }) => earlier.findLast((entry) => entry.atMs <= fromMs && targets?.includes(entry.subject)));
  const concurrent = earlier.filter((entry) => first.atMs - entry.atMs < simultaneousMsMax || active.includes(entry));
  const running = steps
    .filter(({ fromMs, untilMs }) => fromMs <= atMs && untilMs >= atMs)
    .flatMap(({ name, fromMs }) => timeline.find((entry) => entry.isStep && entry.subject === name && entry.atMs >= fromMs) ?? []);
  return [...concurrent.slice(-causesMax), ...running.slice(-causesMax), ...causes];
}

// The verdict on an experiment, by the model of docs/concepts/verdicts.md. Pure.
//
// J1. A worse outcome of a call never gives a better verdict.
// J2. Turning a known outcome into an unknown one never gives the opposite verdict.
// J3. The wording of a message never matters.
// J4. What happens while the host is saturated violates no bound.

import { coded, defined, groupBy } from "@lenj/base";
import { describeSpared, gapOf } from "@lenj/faults";
import type { Bounds, Expectations } from "../experiment.js";
import { describeProblem, isUndecided } from "../problems.js";
import { type Reason, reasonsOf } from "../reasons.js";
import type { BlindSpan, ExperimentRecord, FaultRecord, Series, Span, TimelineEntry } from "../record.js";
import { causesOf } from "../report/causes.js";
import { type Impact, measureImpacts } from "../report/impacts.js";
import { BlindTime } from "./blind-time.js";
import { type ClientFigures, judgeClient } from "./clients.js";
import { abridge, type Check, decide, type Finding, formatCases, type Measurement, nameOfCheck, seconds } from "./findings.js";
import { calmMs } from "./outages.js";
import { checkFaults } from "./preconditions.js";
import { JudgedSeries, type RequestFigures, type SeriesBounds, type Watch } from "./series.js";
import { callsOfWrites, judgeWrites, type WriteFigures } from "./writes.js";

/** Of one code. */
const reasonsShownMax = 10;
/** What the output of a command in a pod passes. In a compact lab, the control plane's components share a process. */
const execPath = /^(apiserver|scheduler|controller-manager)-\d+$|\/(kubelet|runtime)$/;

export interface Violation extends Omit<Finding, "untilMs"> {
  /** The name of the check that it violates. */
  readonly check: string;
  /** From the last fault or step before it to it, in order. */
  readonly causes: readonly TimelineEntry[];
}

export interface Verdict {
  readonly result: "PASSED" | "FAILED" | "INCONCLUSIVE";
  readonly passed: boolean;
  readonly violations: readonly Violation[];
  /** Why the run cannot prove what the file asks for. Those without the name of a check are about the preconditions. */
  readonly reasons: readonly (Reason & { readonly check?: string })[];
  /** The same, as messages. */
  readonly inconclusive: readonly string[];
  /** What the verdict does not cover. It decides nothing. */
  readonly notChecked: readonly string[];
  readonly faultsInjected: number;
  /** As the lab observed them. */
  readonly faults: readonly (Span & Pick<FaultRecord, "earlyEnd"> & { readonly hits?: number })[];
  readonly impacts: readonly Impact[];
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
export function judge(record: ExperimentRecord, expect: Expectations, isTimeUp: () => boolean = () => false): Verdict {
  const { doubts = [], faults = [], history, endedMs, healedMs } = record;
  // Only an inconsistency needs neither a baseline nor the end of the run.
  const isWhole = record.isInterrupted !== true && !doubts.some(({ code }) => code === "no-baseline");
  const boundsOf = (subject: string, bounds: Bounds = expect.named?.[subject] ?? {}): SeriesBounds =>
    isWhole ? bounds : defined({ allowsStaleReads: bounds.allowsStaleReads, allowsRedelivery: bounds.allowsRedelivery });
  const blind = new BlindTime([...(record.blind ?? []), ...faults.flatMap(blindnessOfOverrun)]);
  const watchOf = ({ isInPod }: Pick<Series, "isInPod">): Watch => ({
    blind: isInPod ? new BlindTime([...blind.spans, ...faults.flatMap(blindnessOfExec)]) : blind,
    countedUntilMs: endedMs + calmMs,
    stoppedMs: record.stoppedMs ?? endedMs + calmMs,
  });
  const requests = record.requests.map((one) => new JudgedSeries(one, `requests to ${one.name}`, `requests to ${one.name}`, watchOf(one)));
  const probes = (record.probes ?? []).map(
    (one) => new JudgedSeries(one, `probe ${one.name}`, `checks of probe ${one.name}`, watchOf(one)),
  );
  const clients = (record.clients ?? []).map((one) =>
    judgeClient(one, boundsOf(`client ${one.name}`), watchOf(one), defined({ endedMs, healedMs }), isTimeUp),
  );
  const writes = history && judgeWrites(history, isWhole ? expect : {}, blind);
  const checksOf = (series: JudgedSeries, bounds: SeriesBounds): Check[] => [
    series.checkAvailability(bounds),
    series.checkOutage(bounds),
    ...series.checkLatency(bounds),
  ];
  const checks = [
    ...requests.flatMap((one) => checksOf(one, boundsOf("", expect))),
    ...probes.flatMap((one) => checksOf(one, boundsOf(one.subject))),
    ...clients.flatMap((one) => one.checks),
    ...(writes?.checks ?? []),
    ...(isWhole ? checkHealth(record, expect, blind) : []),
  ];
  const violations = checks
    .flatMap((check) => (check.findings ?? []).map((finding) => violationOf(finding, check, record)))
    .sort((a, b) => a.atMs - b.atMs);
  const reasons = [
    ...abridgeReasons([...describeInterruption(record), ...checkFaults(record), ...doubts, ...(isWhole ? findAbsent(record, expect) : [])]),
    ...checks.flatMap((check) => abridgeReasons(check.reasons ?? []).map((reason) => ({ ...reason, check: nameOfCheck(check) }))),
  ];
  const result = violations.length > 0 ? "FAILED" : reasons.length > 0 ? "INCONCLUSIVE" : "PASSED";
  return {
    result,
    passed: result === "PASSED",
    violations,
    reasons,
    inconclusive: reasons.map(({ code, text }) => coded(code, text)),
    notChecked: [...new Set(notCheckedOf(record, isWhole ? checks : []))],
    faultsInjected: record.faultsInjected,
    faults: faults.map(({ name, fromMs, untilMs, observed = [], earlyEnd, detail }) => {
      const hits = observed.reduce((sum, one) => sum + Number(one.hits), observed.length > 0 ? 0 : Number.NaN);
      return { name, fromMs, untilMs, ...defined({ hits: Number.isNaN(hits) ? undefined : hits, earlyEnd, detail }) };
    }),
    impacts: measureImpacts(faults, [
      ...[...requests, ...probes].map(({ subject, observed }) => ({ subject, calls: observed })),
      ...clients.flatMap(({ affected }) => affected),
      ...(history ? [{ subject: "API writes", calls: callsOfWrites(history) }] : []),
    ]),
    workloadsChecked: record.workloadsChecked,
    measurements: checks.map(({ findings: _findings, reasons: _reasons, ...measurement }) => measurement),
    requests: requests.map(({ figures }) => figures),
    probes: probes.map(({ figures }) => figures),
    clients: clients.map(({ figures }) => figures),
    writes: writes?.figures,
    healedAfterMs: isWhole && healedMs !== undefined ? healedMs - endedMs : undefined,
  };
}

const blindnessOfOverrun = ({ untilMs, overrunMs }: FaultRecord): BlindSpan[] =>
  overrunMs === undefined ? [] : [{ cause: "overrun", fromMs: untilMs - overrunMs, untilMs }];

const blindnessOfExec = ({ observed = [], fromMs, untilMs }: FaultRecord): BlindSpan[] =>
  observed.some(({ fault }) => execPath.test(fault.target)) ? [{ cause: "exec", fromMs, untilMs }] : [];

function checkHealth(record: ExperimentRecord, { healedWithinMs: limitMs }: Expectations, blind: BlindTime): Check[] {
  const { healedMs, endedMs, problems, probesBefore = [], probesAfter = [], recoveryWaitMs = limitMs } = record;
  const isHealed = healedMs !== undefined;
  const { unhealthyMs = [healedMs ?? endedMs + recoveryWaitMs] } = record;
  const bestMs = isHealed || !problems.every(isUndecided) ? blind.leastRecoveryMs(endedMs, unhealthyMs) : 0;
  const worstMs = isHealed ? healedMs - endedMs : Number.POSITIVE_INFINITY;
  const measured = isHealed ? formatCases([seconds(bestMs), seconds(worstMs)]) : "no";
  const describe = (took: string, waitedMs: number): string =>
    isHealed
      ? `recovery took ${took}; at most ${seconds(limitMs)} are allowed`
      : `not healthy ${seconds(waitedMs)} after the end: ${problems.map(describeProblem).join("; ")}`;
  const health = decide(
    { subject: "cluster", name: "healthy after the end", measured },
    {
      expected: `within ${seconds(limitMs)}`,
      isMet: [isHealed ? bestMs <= limitMs : bestMs < limitMs, worstMs <= limitMs],
      findings: () => [{ atMs: endedMs, text: describe(seconds(worstMs), limitMs) }],
      reasons: () =>
        !isHealed && problems.length > 0 && problems.every(isUndecided)
          ? reasonsOf("recovery-unproven", [...new Set(problems.map(describeProblem))])
          : reasonsOf("bound-undecided", [[describe(measured, recoveryWaitMs), ...blind.describe()].join("; ")]),
    },
  );
  const row = (probe: string, name: Check["name"], isMet: boolean | undefined): Check => {
    const measured = isMet === undefined ? "unknown" : isMet ? "passes" : "fails";
    return { subject: `probe ${probe}`, name, measured, expected: "passes", ...defined({ isMet }) };
  };
  const after = probesAfter.map((probe) => {
    const problem = problems.find((one) => (one.code === "probe-fails" || one.code === "probe-unreachable") && one.name === probe);
    return row(probe, "after the run", problem === undefined || (isUndecided(problem) ? undefined : health.isMet));
  });
  return [...probesBefore.map((probe) => row(probe, "before the run", true)), ...after, health];
}

function violationOf({ untilMs, ...finding }: Finding, check: Check, record: ExperimentRecord): Violation {
  // A call may have met a fault that began after it, and any fault may have done lasting damage.
  const endMs = Math.max(untilMs ?? finding.atMs, finding.operations?.find(({ role }) => role === "violation")?.endMs ?? 0);
  const atMs = check.name === "healthy after the end" ? 0 : finding.atMs;
  return { check: nameOfCheck(check), ...finding, causes: causesOf({ atMs, untilMs: endMs }, record) };
}

function describeInterruption({ isInterrupted, wasRecovering, endedMs }: ExperimentRecord): Reason[] {
  const when = wasRecovering ? "while it waited for recovery" : `at ${seconds(endedMs)}`;
  return reasonsOf("run-incomplete", isInterrupted ? [`the run was interrupted ${when}, so bounds and recovery were not judged`] : []);
}

/** Possible when a saved run is judged by another file. */
function findAbsent({ requests, probes = [], clients = [], history }: ExperimentRecord, expect: Expectations): Reason[] {
  const { named = {}, healedWithinMs: _healed, abortsEarly: _aborts, writeGapMsMax, ...ofRequests } = expect;
  const present = [...probes.map(({ name }) => `probe ${name}`), ...clients.map(({ name }) => `client ${name}`)];
  const absent = [
    ...Object.entries(named).flatMap(([subject, bounds]) =>
      Object.keys(bounds).length > 0 || subject.startsWith("client ") ? subject : [],
    ),
    ...(requests.length === 0 && Object.keys(ofRequests).length > 0 ? ["requests"] : []),
    ...(history === undefined && writeGapMsMax !== undefined ? ["writes"] : []),
  ];
  return absent.flatMap((subject) =>
    present.includes(subject) ? [] : { code: "run-incomplete", text: `the run has no ${subject} to judge` },
  );
}

const abridgeReasons = (reasons: readonly Reason[]): Reason[] =>
  [...groupBy(reasons, ({ code }) => code)].flatMap(([code, some]) =>
    reasonsOf(code, abridge([...new Set(some.map(({ text }) => text))], reasonsShownMax)),
  );

function notCheckedOf({ faults = [], workloadsSkipped, limits = [] }: ExperimentRecord, checks: readonly Check[]): string[] {
  const timed = checks.filter(({ name }) => ["availability", "longest outage", "longest gap"].includes(name));
  const unbounded = [...groupBy(timed, ({ subject }) => subject.replace(/^(client .*) \(\w+\)$/, "$1"))].flatMap(([subject, some]) =>
    some.every(({ expected }) => expected === undefined) ? subject : [],
  );
  return [
    ...(unbounded.length > 0 ? [`failures and outages of ${abridge(unbounded).join(", ")} (the file has no bound on them)`] : []),
    ...(workloadsSkipped.length > 0 ? [`recovery of ${abridge(workloadsSkipped).join(", ")} (unhealthy before the run)`] : []),
    ...limits,
    ...faults.flatMap(({ observed = [] }) => observed).flatMap(({ fault, cuts }) => cuts?.flatMap(describeSpared) ?? gapOf(fault) ?? []),
  ];
}

// An experiment's outcome for people (text) and for programs (JSON, JUnit). Pure.

import { plural } from "@lenj/base";
import type { Experiment } from "../experiment.js";
import type { ClientFigures, KindFigures } from "../judge/clients.js";
import { abridge, type OperationRow, seconds } from "../judge/findings.js";
import type { Verdict, Violation } from "../judge/judge.js";
import { hangMsMin } from "../judge/outages.js";
import type { RequestFigures } from "../judge/series.js";
import type { ExperimentRecord, Span, TimelineEntry } from "../record.js";

export interface Outcome {
  readonly experiment: Experiment;
  readonly record: ExperimentRecord;
  readonly verdict: Verdict;
}

const faultsShownMax = 20;

export const formatMoment = (atMs: number): string => `${(atMs / 1_000).toFixed(1).replace("-0.0", "0.0").padStart(6)} s`;

export function formatEntry({ atMs, subject, text }: TimelineEntry): string {
  return `${formatMoment(atMs)}  ${subject} ${text}`;
}

/** What was measured and checked, one line each. */
export function formatFigures(verdict: Verdict): string[] {
  return [
    `faults injected: ${verdict.faultsInjected}`,
    ...abridge(verdict.faults.flatMap(formatFault), faultsShownMax).map((line) => `  ${line}`),
    ...verdict.requests.map((figures) => `requests to ${figures.name}: ${formatSeries(figures)}`),
    ...verdict.probes.map((figures) => `checks of probe ${figures.name}: ${formatSeries(figures)}`),
    ...verdict.clients.flatMap((figures) => [
      `operations of client ${figures.name}: ${formatSeries(figures)}`,
      ...figures.kinds.map(
        (kind) => `  ${kind.name}: ${formatFailures(kind)}${kind.lastError ? `; last error: ${JSON.stringify(kind.lastError)}` : ""}`,
      ),
      `checked as a ${figures.model}: ${formatConsistency(figures)}`,
    ]),
    ...(verdict.writes === undefined
      ? []
      : [
          `writes: ${verdict.writes.acknowledged} acknowledged, ${verdict.writes.conflicts} conflicts, ${verdict.writes.unknown} with unknown outcome, ${verdict.writes.refused} refused; longest gap ${seconds(verdict.writes.longestGapMs)}`,
          `checked for consistency: these writes, ${verdict.writes.reads} reads, ${verdict.writes.watchEvents} watch events`,
        ]),
    ...(verdict.healedAfterMs === undefined
      ? []
      : [`healthy ${seconds(verdict.healedAfterMs)} after the end: the lab and ${plural(verdict.workloadsChecked, "workload")}`]),
    ...verdict.notChecked.map((text) => `not checked: ${text}`),
  ];
}

const formatFault = ({ name, fromMs, untilMs, detail }: Span): string[] =>
  detail === undefined ? [] : [`${seconds(fromMs)} to ${seconds(untilMs)}: ${name}: ${detail}`];

const formatFailures = ({ requests, failed, longestOutageMs }: KindFigures): string =>
  `${requests}, ${failed} failed${failed === 0 && longestOutageMs <= hangMsMin ? "" : `, longest outage ${seconds(longestOutageMs)}${failed === 0 ? " (no response)" : ""}`}`;

function formatSeries(figures: RequestFigures): string {
  const { requests, failed, unobserved, medianMs, p99Ms } = figures;
  if (unobserved !== undefined) return `${formatFailures(figures)}; ${unobserved} not observed`;
  return formatFailures(figures) + (failed === requests ? "" : `; p50 ${Math.round(medianMs)} ms, p99 ${Math.round(p99Ms)} ms`);
}

const formatConsistency = ({ acknowledged, unknown, reads, beforeLoad, consistency }: ClientFigures): string =>
  `${acknowledged} acknowledged writes, ${unknown} with unknown outcome, ${plural(reads, "read")}${beforeLoad > 0 ? ` (with ${plural(beforeLoad, "operation")} before the load began)` : ""}; ${consistency}`;

const formatRow = ({ atMs, process, text, outcome, line }: OperationRow): string =>
  `  ${formatMoment(atMs)}  process ${process}: ${text}, ${outcome} (line ${line})`;

/** What the command prints after the timeline. */
export function formatText({ experiment, record, verdict }: Outcome): string {
  const lines = [
    ...["", ...formatFigures(verdict), ""],
    ...verdict.violations.flatMap((violation) => [...formatViolation(violation), ""]),
    ...verdict.inconclusive.flatMap((text) => [`UNPROVEN: ${text}`, ""]),
    `${verdict.result}: ${experiment.name}${verdict.passed ? "" : ` (repeat with --seed ${record.seed})`}`,
  ];
  return lines.map((line) => `${line}\n`).join("");
}

function formatViolation({ atMs, text, causes, operations = [] }: Violation): string[] {
  return [
    `${formatMoment(atMs)}  BROKEN: ${text}`,
    ...operations.filter(({ role, process }) => role !== undefined && process !== "").map(formatRow),
    ...(causes.length === 0
      ? []
      : [
          causes.every((entry) => entry.atMs > atMs) ? "  around it:" : "  before it:",
          ...causes.map((entry) => `  ${formatEntry(entry)}`),
        ]),
  ];
}

export function formatJSON({ experiment, record, verdict }: Outcome): string {
  const { seed, startedAt, timeline, endedMs } = record;
  return `${JSON.stringify({ name: experiment.name, seed, startedAt, durationMs: endedMs, ...verdict, timeline }, null, 2)}\n`;
}

/** One test case: violations are its failures. An inconclusive run is an error, because CI systems treat a skipped test as green. */
export function formatJUnit({ experiment, record, verdict }: Outcome): string {
  const time = (record.endedMs / 1_000).toFixed(3);
  const failures = verdict.violations.map(
    (violation) => `    <failure message="${escapeXML(violation.text)}">${escapeXML(formatViolation(violation).join("\n"))}</failure>`,
  );
  // Some readers count a test case with both elements as an error, and not as a failure.
  const errors = (verdict.result === "FAILED" ? [] : verdict.inconclusive).map(
    (text) => `    <error type="INCONCLUSIVE" message="${escapeXML(text)}"/>`,
  );
  const lines = [...formatFigures(verdict), ...verdict.inconclusive.map((text) => `UNPROVEN: ${text}`)];
  const output = `    <system-out>${escapeXML(lines.join("\n"))}</system-out>`;
  const name = escapeXML(experiment.name);
  const testcase = [
    `  <testcase classname="lenj.experiment" name="${name}" time="${time}">`,
    ...failures,
    ...errors,
    output,
    "  </testcase>",
  ];
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuite name="${name}" tests="1" failures="${Number(verdict.result === "FAILED")}" errors="${Number(verdict.result === "INCONCLUSIVE")}" time="${time}" timestamp="${record.startedAt}">`,
    ...testcase,
    "</testsuite>",
    "",
  ].join("\n");
}

/** For XML and HTML, in text and in attributes; characters that XML cannot hold are replaced. */
export function escapeXML(text: string): string {
  const replaced = text.replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, "\ufffd");
  return replaced
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;")
    .replaceAll('"', "&quot;")
    .replaceAll("'", "&#39;");
}

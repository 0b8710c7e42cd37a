// The result of a suite: one row for each setting and fault. Pure.
import { groupBy } from "@lenj/base";
import { BlindTime } from "../judge/blind-time.js";
import type { Verdict } from "../judge/judge.js";
import type { ReasonCode } from "../reasons.js";
import { isLasting, leadMs } from "../report/impacts.js";
import type { Outcome } from "../report/report.js";

export interface SuiteRun {
  readonly setting: string;
  readonly fault: string;
  readonly result: Verdict["result"] | "ERROR";
  /** Its violations, or why it is inconclusive. */
  readonly findings: readonly string[];
  readonly notChecked?: readonly string[];
  /** The paths of its report and of the saved run. Absent after an ERROR. */
  readonly report?: string;
  readonly saved?: string;
  readonly tookMs: number;
  /** Absent unless its fault was injected. */
  readonly figures?: Figures;
}

/** The failover and the outage are observed apart, and neither stands in for the other. Both count from the start of the fault. */
interface Figures {
  /** Until another member was the primary or leader. Absent if the store has no such role. */
  readonly failover?: number | "none" | "only after the fault";
  /** Until the clients' longest outage that began during the fault had ended. */
  readonly outage: number | "none" | "never ended";
  /** How much of it came after the end of the fault. Absent if it ended before. */
  readonly afterFaultMs?: number;
  /** The longest outage that the end of the fault has caused. */
  readonly laterOutageMs: number;
  /** A tenth or more of these times was blind, or the start of the fault is known only roughly. */
  readonly isInexact: boolean;
  /** Absent unless the data was read back. */
  readonly lostCommits?: number;
  readonly lossWindowMs: number;
  readonly twoPrimariesMs?: number;
}

/** With these, the figures would describe a run without its fault. */
const untested: readonly ReasonCode[] = ["no-baseline", "fault-not-injected", "fault-missed"];

const latestOf = (timesMs: readonly (number | null)[]): number | undefined =>
  timesMs.filter((atMs) => atMs !== null).sort((a, b) => b - a)[0];

export function summarizeRun({ verdict, record }: Outcome): Pick<SuiteRun, "result" | "findings" | "notChecked" | "figures"> {
  const { result, violations, inconclusive, reasons, notChecked, impacts, faults, clients } = verdict;
  const findings = [...violations.map(({ text }) => text), ...inconclusive];
  // A probe or another load may be out although the store is not.
  const isOfStore = (subject: string): boolean => clients.length === 0 || (subject.startsWith("client ") && !subject.endsWith("(connect)"));
  const ofLoad = impacts.filter(({ member, subject }) => member === undefined && isOfStore(subject));
  if (ofLoad.length === 0 || (result !== "FAILED" && reasons.some(({ code }) => untested.includes(code))))
    return { result, findings, notChecked };
  const faultMs = ofLoad[0]?.faultMs ?? 0;
  const lasting = faults.find((fault) => fault.fromMs === faultMs && fault.earlyEnd === undefined && isLasting(fault));
  const isAtEnd = (atMs = 0): boolean => lasting !== undefined && atMs >= lasting.untilMs - leadMs;
  const tookUntil = (atMs: number | undefined): number | "none" => (atMs === undefined ? "none" : Math.max(0, atMs - faultMs));
  const served = ofLoad.map(({ servedAgainMs }) => servedAgainMs).filter((atMs) => atMs !== undefined);
  const successors = clients.map(({ successorMs }) => successorMs).filter((atMs) => atMs !== undefined);
  const [servedMs, successorMs] = [latestOf(served), latestOf(successors)];
  const endMs = Math.max(faultMs, servedMs ?? 0, successorMs ?? 0);
  const stores = clients.filter(({ model }) => model === "set" || model === "list-append");
  const overlapsMs = clients.flatMap(({ twoPrimariesMs }) => twoPrimariesMs ?? []);
  const figures: Figures = {
    ...(successors.length > 0 && { failover: isAtEnd(successorMs) ? "only after the fault" : tookUntil(successorMs) }),
    outage: served.includes(null) ? "never ended" : tookUntil(servedMs),
    ...(isAtEnd(servedMs) && { afterFaultMs: Math.max(0, Number(servedMs) - Number(lasting?.untilMs)) }),
    isInexact:
      record.faults?.some(({ onsetMs }) => onsetMs !== undefined) === true ||
      new BlindTime(record.blind).clearMs(faultMs, endMs) < 0.9 * (endMs - faultMs),
    laterOutageMs: Math.max(0, ...ofLoad.map(({ laterOutageMs = 0 }) => laterOutageMs)),
    ...(stores.length > 0 &&
      stores.every(({ isReadBack }) => isReadBack) && { lostCommits: stores.reduce((sum, one) => sum + one.lostWrites.length, 0) }),
    lossWindowMs: Math.max(0, ...stores.map(({ lossWindowMs }) => lossWindowMs)),
    ...(overlapsMs.length > 0 && { twoPrimariesMs: Math.max(...overlapsMs) }),
  };
  return { result, findings, notChecked, figures };
}

export const columns = ["Setting", "Fault", "Failover", "Outage", "Lost commits", "Loss window", "Two primaries", "Verdicts"] as const;

export interface Row {
  readonly cells: readonly string[];
  readonly runs: readonly SuiteRun[];
}

/** "31.0 s (28.2 to 35.1)": the median and the range. */
function formatSpread(values: readonly number[], format: (value: number) => string, unit = ""): string {
  const sorted = values.toSorted((a, b) => a - b);
  if (sorted.length === 0) return "";
  const middle = (Number(sorted[(sorted.length - 1) >> 1]) + Number(sorted[sorted.length >> 1])) / 2;
  const [least, most] = [Math.min(...sorted), Math.max(...sorted)].map(format);
  return `${format(Math.round(middle))}${unit}${least === most ? "" : ` (${least} to ${most})`}`;
}

/** Less would be printed as 0.0 s. */
const shownMsMin = 50;

const formatTimes = (valuesMs: readonly number[]): string => formatSpread(valuesMs, (ms) => (ms / 1_000).toFixed(1), " s");

export function rowsOf(all: readonly SuiteRun[]): Row[] {
  return [...groupBy(all, ({ setting, fault }) => JSON.stringify([setting, fault])).values()].map((runs) => {
    const figures = runs.flatMap((run) => run.figures ?? []);
    const count = (text: string, some: readonly unknown[]): string =>
      some.length === 0 ? "" : some.length === runs.length ? text : `${text} in ${some.length} of ${runs.length}`;
    const join = (...parts: string[]): string => parts.filter(Boolean).join("; ") || "-";
    const [lost, overlaps] = [figures.flatMap((one) => one.lostCommits ?? []), figures.flatMap((one) => one.twoPrimariesMs ?? [])];
    const later = figures.flatMap(({ laterOutageMs }) => (laterOutageMs < shownMsMin ? [] : laterOutageMs));
    const after = figures.flatMap(({ afterFaultMs }) => afterFaultMs ?? []);
    const ofTook = (all: readonly (number | string)[]): string[] => [
      formatTimes(all.filter((one) => typeof one === "number")),
      ...[
        ...groupBy(
          all.filter((one) => typeof one === "string"),
          String,
        ),
      ].map(([text, some]) => count(text, some)),
    ];
    const ofHarm = (values: readonly number[], format: (some: readonly number[]) => string): string => {
      const harmful = values.filter((value) => value > 0);
      return values.length > 0 && harmful.length === 0 ? count("none", values) : count(format(harmful), harmful);
    };
    const cells = [
      runs[0]?.setting || "-",
      runs[0]?.fault ?? "",
      join(...ofTook(figures.flatMap(({ failover }) => failover ?? []))),
      join(
        ...ofTook(figures.map(({ outage }) => outage)),
        count(`${formatTimes(after)} of it after the fault`, after),
        count(`${formatTimes(later)} again later`, later),
      ),
      join(ofHarm(lost, (some) => formatSpread(some, String))),
      join(formatTimes(figures.flatMap(({ lostCommits, lossWindowMs }) => (lostCommits ? lossWindowMs : [])))),
      join(ofHarm(overlaps, formatTimes)),
      join(
        [...groupBy(runs, ({ result }) => result)]
          .map(([result, { length }]) => (runs.length === 1 ? result : `${length} ${result}`))
          .join(", "),
        count(
          "inexact times",
          figures.filter(({ isInexact }) => isInexact),
        ),
      ),
    ];
    return { cells, runs };
  });
}

const worstFirst = ["FAILED", "ERROR", "INCONCLUSIVE"] as const;

export const resultOfSuite = (runs: readonly SuiteRun[], isComplete: boolean): SuiteRun["result"] =>
  worstFirst.find((result) => runs.some((run) => run.result === result)) ?? (isComplete ? "PASSED" : "INCONCLUSIVE");

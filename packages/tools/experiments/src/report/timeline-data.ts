// Everything that happened in a run, on one clock and in a compact form. Pure.
import { getOrInsert } from "@lenj/base";
import type { Verdict } from "../judge/judge.js";
import type { ExperimentRecord } from "../record.js";
import { subjectOf } from "./report.js";

export const rowKinds = ["violation", "fault", "step", "load", "lab", "change", "event", "log"] as const;
export type RowKind = (typeof rowKinds)[number];

export interface TimelineData {
  readonly kinds: readonly RowKind[];
  readonly subjects: readonly string[];
  /** In the order of time. The kind and the subject are positions in those lists. */
  readonly rows: readonly (readonly [atMs: number, kind: number, subject: number, text: string])[];
}

export function timelineDataOf(
  { timeline, containerLogs = [], faults = [] }: ExperimentRecord,
  { violations, impacts }: Verdict,
): TimelineData {
  const subjects = new Map<string, number>();
  const rows: [number, number, number, string][] = [];
  const add = (atMs: number | undefined, kind: RowKind, subject: string, text: string): void => {
    if (atMs !== undefined)
      rows.push([Math.round(atMs), rowKinds.indexOf(kind), getOrInsert(subjects, subject, () => subjects.size), text]);
  };
  for (const { atMs, subject, text, isFault, isStep, source = "lab" } of timeline)
    add(atMs, isFault ? "fault" : isStep ? "step" : source, subject, text);
  for (const { name, untilMs } of faults) add(untilMs, "fault", name, "is over");
  const outages = impacts.filter(({ outageMs }) => outageMs !== 0);
  // Faults that overlap share an outage.
  for (const one of new Map(outages.map((impact) => [[impact.subject, impact.member, impact.lastSuccessMs].join(), impact])).values()) {
    const subject = subjectOf(one);
    add(one.lastSuccessMs, "load", subject, "last success before an outage");
    add(one.firstSuccessMs, "load", subject, "first success after the outage");
  }
  for (const { atMs, check, text } of violations) add(atMs, "violation", check, text);
  for (const { name, timesMs, lines } of containerLogs) for (const [index, line] of lines.entries()) add(timesMs[index], "log", name, line);
  return { kinds: rowKinds, subjects: [...subjects.keys()], rows: rows.sort((one, other) => one[0] - other[0]) };
}

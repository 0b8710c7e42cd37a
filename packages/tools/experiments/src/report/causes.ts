// The few entries of the timeline that a violation is shown with. They decide nothing. Pure.

import { waitMsMax } from "../judge/outages.js";
import type { ExperimentRecord, TimelineEntry } from "../record.js";

const causesMax = 12;

/** The faults and steps that were in effect from `atMs` to `untilMs`, or else the last before, and the latest entries since. */
export function causesOf(
  { atMs, untilMs }: { readonly atMs: number; readonly untilMs: number },
  { timeline, faults = [], steps = [] }: Pick<ExperimentRecord, "timeline" | "faults" | "steps">,
): TimelineEntry[] {
  const before = timeline.filter((entry) => entry.atMs <= untilMs && (entry.source !== "event" || entry.text.startsWith("Warning")));
  const starts = before.filter(({ isFault, isStep }) => isFault || isStep);
  const lastMs = starts.findLast((entry) => entry.atMs <= atMs)?.atMs ?? atMs;
  const active = [...faults, ...steps].filter((span) => span.untilMs >= atMs);
  const isCause = (entry: TimelineEntry): boolean =>
    entry.atMs > lastMs - waitMsMax || active.some(({ fromMs }) => Math.abs(fromMs - entry.atMs) < waitMsMax);
  const causes = starts.filter(isCause).slice(-causesMax);
  const since = before.filter((entry) => entry.atMs >= (causes[0]?.atMs ?? Number.POSITIVE_INFINITY) && !starts.includes(entry));
  const shown = new Set([...causes, ...since.slice(-causesMax)]);
  return before.filter((entry) => shown.has(entry));
}

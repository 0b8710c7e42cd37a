// What the report and the dashboard plot: latency and rates in intervals of time, and when faults and steps were in effect.
// Times are seconds. Pure.
import { groupBy } from "@lenj/base";
import { parseHistory } from "@lenj/consistency";
import { kindsOf } from "../judge/operations.js";
import { callsOfWrites } from "../judge/writes.js";
import type { Progress, Series, Span } from "../record.js";

const intervalsMax = 200;
/** Fewer would make the rates jump. */
const callsPerIntervalMin = 3;
/** The latency axis is logarithmic. */
const latencyMsMin = 0.1;

type Column = (number | null)[];

export interface Lane {
  readonly name: string;
  readonly times: number[];
  readonly median: Column;
  readonly slowest: Column;
  readonly succeeded: Column;
  readonly failed: Column;
}

export interface PlotData {
  readonly lanes: readonly Lane[];
  readonly bands: readonly { readonly kind: "fault" | "step"; readonly from: number; readonly until: number }[];
  readonly violationAt: number | undefined;
}

/** Numbered in this order, in the plots and in the table. */
export const spansOf = ({ faults = [], steps = [] }: Progress): (Span & { kind: "fault" | "step" })[] =>
  [...faults.map((span) => ({ ...span, kind: "fault" as const })), ...steps.map((span) => ({ ...span, kind: "step" as const }))].sort(
    (a, b) => a.fromMs - b.fromMs,
  );

export function plotDataOf(record: Progress, violationAtMs?: number): PlotData {
  const { requests, probes = [], clients = [], history, endedMs, stoppedMs = Number.POSITIVE_INFINITY } = record;
  const all: Series[] = [
    ...clients.flatMap((client) =>
      kindsOf(client, parseHistory(client.lines, client.model).operations)
        .map(({ name, calls }) => ({
          name: `Client ${client.name}: ${name}`,
          calls: calls.filter(({ atMs }) => atMs >= 0 && atMs < stoppedMs),
        }))
        .filter(({ calls }) => calls.length > 0),
    ),
    ...requests.map(({ name, calls }) => ({ name: `Requests to ${name}`, calls })),
    ...probes.map(({ name, calls }) => ({ name: `Probe ${name}`, calls })),
    ...(history === undefined ? [] : [{ name: "API writes", calls: callsOfWrites(history) }]),
  ];
  const lengthMs = Math.max(1, endedMs, ...all.map(({ calls }) => calls.at(-1)?.atMs ?? 0));
  return {
    lanes: all.map((series) => laneOf(series, lengthMs)),
    bands: spansOf(record).map(({ kind, fromMs, untilMs }) => ({ kind, from: fromMs / 1_000, until: untilMs / 1_000 })),
    violationAt: violationAtMs && violationAtMs / 1_000,
  };
}

function laneOf({ name, calls }: Series, lengthMs: number): Lane {
  const count = Math.max(1, Math.floor(Math.min(intervalsMax, lengthMs / 500, calls.length / callsPerIntervalMin)));
  const intervalMs = lengthMs / count;
  const groups = groupBy(calls, ({ atMs }) => Math.min(count - 1, Math.floor(atMs / intervalMs)));
  // The plots draw steps, so the last interval needs a point at its end.
  const intervals = Array.from({ length: count + 1 }, (_, index) => groups.get(Math.min(index, count - 1)) ?? []);
  const round = (value: number): number => Math.round(value * 100) / 100;
  const latency = (share: number): Column =>
    intervals.map((some) => {
      const times = some
        .flatMap(({ tookMs, error, isTimeout }) => (error === undefined || isTimeout ? [tookMs] : []))
        .sort((a, b) => a - b);
      return times.length === 0 ? null : round(Math.max(latencyMsMin, times[Math.round((times.length - 1) * share)] ?? 0));
    });
  const rate = (isFailed: boolean): Column =>
    intervals.map((some) => round((some.filter(({ error }) => (error !== undefined) === isFailed).length * 1_000) / intervalMs));
  const times = intervals.map((_, index) => round((index * intervalMs) / 1_000));
  return { name, times, median: latency(0.5), slowest: latency(1), succeeded: rate(false), failed: rate(true) };
}

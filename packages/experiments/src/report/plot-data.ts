// What the HTML report plots: latency and rates in intervals of time, and when faults and steps were in effect. Times are seconds. Pure.
import { groupBy } from "@lenj/consistency";
import type { History, RequestRecord, Series, Span } from "../record.js";
import { seriesOf } from "../verdict/clients.js";
import type { Outcome } from "./report.js";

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
export const spansOf = ({ record: { faults = [], steps = [] } }: Outcome): (Span & { kind: "fault" | "step" })[] =>
  [...faults.map((span) => ({ ...span, kind: "fault" as const })), ...steps.map((span) => ({ ...span, kind: "step" as const }))].sort(
    (a, b) => a.fromMs - b.fromMs,
  );

export function plotDataOf(outcome: Outcome): PlotData {
  const { requests, probes = [], clients = [], history, endedMs } = outcome.record;
  const all: Series[] = [
    ...clients.map((client) => ({ ...seriesOf(client), name: `Client ${client.name}` })),
    ...requests.map(({ name, calls }) => ({ name: `Requests to ${name}`, calls })),
    ...probes.map(({ name, calls }) => ({ name: `Probe ${name}`, calls })),
    ...(history === undefined ? [] : [{ name: "API writes", calls: writesOf(history) }]),
  ];
  const lengthMs = Math.max(1, endedMs, ...all.map(({ calls }) => calls.at(-1)?.atMs ?? 0));
  const [first] = outcome.verdict.violations;
  return {
    lanes: all.map((series) => laneOf(series, lengthMs)),
    bands: spansOf(outcome).map(({ kind, fromMs, untilMs }) => ({ kind, from: fromMs / 1_000, until: untilMs / 1_000 })),
    violationAt: first && first.atMs / 1_000,
  };
}

function writesOf({ calls }: History): RequestRecord[] {
  return [...calls.values()]
    .flat()
    .flatMap((call) =>
      call.type === "write" && call.outcome !== "conflict"
        ? [
            {
              atMs: call.atMs,
              tookMs: call.endMs - call.atMs,
              ...(call.outcome !== "acknowledged" && { error: call.outcome, isTimeout: true }),
            },
          ]
        : [],
    )
    .sort((a, b) => a.atMs - b.atMs);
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

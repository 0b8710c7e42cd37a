// Hits come from any source, such as a health check or the end of an idle connection. So they cannot prove that the load met a fault. Pure.
import { plural } from "@lenj/base";
import { scopeOf } from "@lenj/faults";
import type { ExperimentRecord, FaultRecord } from "../record.js";
import { calmMs, isFailure } from "./outages.js";

const slowMsMin = 100;

/** For a fault on pods that left no trace in the load, and has fewer hits than the load has calls. The draws count together. */
export function describeUnnoticed(draws: readonly FaultRecord[], { requests = [], probes = [], clients = [] }: ExperimentRecord): string[] {
  const observed = draws.flatMap((draw) => draw.observed ?? []);
  const isCounted = observed.every(({ fault, hits }) => scopeOf(fault.target) === "pod" && (hits !== undefined || fault.type === "pause"));
  if (observed.length === 0 || !isCounted || clients.length > 0 || draws[0]?.allow?.includes("no-hits")) return [];
  let count = 0;
  for (const { calls } of [...requests, ...probes]) {
    const usualMs = Float64Array.from(calls, ({ tookMs }) => tookMs).sort()[calls.length >> 3] ?? 0;
    const within = (slackMs: number): typeof calls =>
      calls.filter(({ atMs, tookMs }) => draws.some(({ fromMs, untilMs }) => atMs + tookMs >= fromMs && atMs <= untilMs + slackMs));
    if (within(calmMs).some((call) => isFailure(call) || call.tookMs > 2 * usualMs + slowMsMin)) return [];
    count += within(0).length;
  }
  const hits = observed.reduce((sum, one) => sum + (one.hits ?? 0), 0);
  if (hits >= count) return [];
  const sources = hits > 0 ? `, and its ${plural(hits, "hit")} may have another source` : "";
  return [`whether the load passed through "${draws[0]?.name}" (none of the ${count} calls meanwhile failed or was slow${sources})`];
}

// Hits come from any source, such as a health check or a background poll. Only an effect on the load proves that it met a fault. Pure.
import { parseHistory } from "@lenj/consistency";
import { faultDescriptors, scopeOf } from "@lenj/faults";
import type { ExperimentRecord, FaultRecord, RequestRecord } from "../record.js";
import { callsOf } from "./clients.js";
import { abridge, seconds } from "./findings.js";
import { calmMs, hangMsMin, isFailure } from "./outages.js";

/** Many stores sync once a second. */
const beforeCutMs = 1_000;
const earlierFaultsMax = 20;
const [slowFactorMin, slowMsMin] = [3, 20];

/** Names the faults on pods and nodes during which the load neither failed nor slowed down. The draws of an entry count together. */
export function describeUnnoticed(entries: readonly (readonly FaultRecord[])[], run: ExperimentRecord): string[] {
  const { requests = [], probes = [], clients = [], faults = [] } = run;
  let unnoticed = entries.filter((draws) => draws.every(isDoubtful));
  const keepUnnoticed = (calls: readonly RequestRecord[]): void => {
    unnoticed = unnoticed.filter((draws) => !showsEffect(calls, draws) && !showsEffect(withoutEarlierFaults(calls, draws, faults), draws));
  };
  for (const { calls } of [...requests, ...probes]) keepUnnoticed(calls);
  for (const client of clients)
    if (unnoticed.length > 0) keepUnnoticed(callsOf(client, parseHistory(client.lines, client.model).operations));
  if (unnoticed.length === 0 || requests.length + probes.length + clients.length === 0) return [];
  const names = abridge(unnoticed.map(([first]) => `"${first?.name}" at ${seconds(first?.fromMs ?? 0)}`)).join(", ");
  return [
    `whether the load passed through ${names} (no call failed meanwhile, latency did not clearly triple, and hits come from any source)`,
  ];
}

/** A store that was down or idle before each power-off had nothing to lose in it. */
export function describeIdleClients({ clients = [], faults = [] }: ExperimentRecord): string[] {
  const cuts = faults.filter(({ observed }) => observed?.some((one) => one.cuts !== undefined));
  const cutsOf = (client: string): FaultRecord[] => cuts.filter(({ sparedClients = [] }) => !sparedClients.includes(client));
  const isJustBefore = (ms: number, client: string): boolean =>
    cutsOf(client).some(({ fromMs }) => ms <= fromMs && ms > fromMs - beforeCutMs);
  return clients
    .filter(({ name }) => cutsOf(name).length > 0)
    .filter(
      (client) =>
        !callsOf(client, parseHistory(client.lines, client.model).operations).some(
          (call) => !isFailure(call) && isJustBefore(call.atMs + call.tookMs, client.name),
        ),
    )
    .map(
      ({ name }) =>
        `a cut just after the latest writes of client ${name} (none of its operations succeeded in the second before a power-off that could reach its store)`,
    );
}

/** The calls that those have slowed down are no baseline. */
function withoutEarlierFaults(
  calls: readonly RequestRecord[],
  [first]: readonly FaultRecord[],
  all: readonly FaultRecord[],
): RequestRecord[] {
  const earlier = all.filter(({ untilMs }) => untilMs < (first?.fromMs ?? 0)).slice(-earlierFaultsMax);
  return calls.filter(({ atMs, tookMs }) => !earlier.some(({ fromMs, untilMs }) => atMs + tookMs >= fromMs && atMs <= untilMs));
}

/** Replicas are meant to hide a kill. */
const isDoubtful = ({ observed = [], allow }: FaultRecord): boolean =>
  observed.length > 0 &&
  allow?.includes("no-hits") !== true &&
  observed.every(
    ({ fault }) => (scopeOf(fault.target) === "pod" || /^node-[^/]*$/.test(fault.target)) && !faultDescriptors[fault.type].terminates,
  );

/** Percentiles, because a busy host makes single calls slow at any time. */
function showsEffect(calls: readonly RequestRecord[], draws: readonly FaultRecord[]): boolean {
  const isWithin = ({ atMs, tookMs }: RequestRecord, slackMs = 0): boolean =>
    draws.some(({ fromMs, untilMs }) => atMs + tookMs >= fromMs && atMs <= untilMs + slackMs);
  if (calls.some((call) => isFailure(call) && isWithin(call, calmMs))) return true;
  // A service may stay slow after the fault, so later calls are the baseline only if there are no earlier ones.
  const isEarly = ({ atMs, tookMs }: RequestRecord): boolean => atMs + tookMs < (draws[0]?.fromMs ?? 0);
  const isBaseline = calls.some(isEarly) ? isEarly : (call: RequestRecord): boolean => !isWithin(call);
  const timesOf = (within: boolean): Float64Array =>
    Float64Array.from(
      calls.filter((call) => (within ? isWithin(call) : isBaseline(call))),
      ({ tookMs }) => tookMs,
    ).sort();
  const [during, otherwise] = [timesOf(true), timesOf(false)];
  const at = (times: Float64Array, share: number): number => times[Math.floor(times.length * share)] ?? 0;
  return [0.5, 0.9].some(
    (share) =>
      at(during, share) >
      Math.min(slowFactorMin * at(otherwise, share), at(otherwise, share) + hangMsMin) + (share === 0.5 ? 1 : 10) * slowMsMin,
  );
}

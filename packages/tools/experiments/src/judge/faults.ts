// Judges whether an experiment's faults happened, from what the lab observed. Pure.
import { groupBy } from "@lenj/base";
import { describeSpared, explainMiss, type Fault, gapOf, hitUnitOf, scopeOf } from "@lenj/faults";
import type { ExperimentRecord, FaultRecord, ObservedFault, Series } from "../record.js";
import { abridge, type Findings, seconds } from "./findings.js";
import { denseMsMax, remedies } from "./series.js";
import { describeIdleClients, describeUnnoticed } from "./unnoticed.js";

const shownMax = 20;
const shadowSlackMs = 250;

export function judgeFaults(run: ExperimentRecord, found: Findings): void {
  const { faults = [], requests = [], probes = [], clients = [] } = run;
  // The draws of one random choice, or the runs of a Schedule, count together.
  const entries = [
    ...groupBy(
      faults.map((record) => withShadow(record, faults)),
      ({ path }) => path.join(),
    ).values(),
  ];
  found.inconclusive.push(
    ...abridge(
      entries.flatMap((draws) => [
        ...missesOf(draws, faults),
        ...(requests.length + probes.length + clients.length > 0 ? onlyProbesOf(draws) : []),
        ...(run.isInterrupted ? [] : earlyEndOf(draws)),
        ...latePeersOf(draws),
        ...requests.flatMap((series) => unseenBy(series, draws, `request to ${series.name}`, remedies.requests)),
        ...probes.flatMap((series) => unseenBy(series, draws, `check of probe ${series.name}`, remedies.probe)),
      ]),
      shownMax,
    ),
  );
  const observed = faults.flatMap((record) => record.observed ?? []);
  for (const { volume, spared, hasFailed } of observed.flatMap(({ cuts = [] }) => cuts.flatMap(({ volumes }) => volumes)))
    if (hasFailed) found.inconclusive.push(`${volume} may not be as a power failure leaves it, because ${spared}`);
  found.inconclusive.push(...describeCachedClients(faults));
  const uncounted = new Set(observed.flatMap(({ fault, hits }) => (hits === undefined && hitUnitOf(fault.type) ? [fault.type] : [])));
  const gaps = [
    ...observed.flatMap(({ fault, cuts }) => cuts?.flatMap(describeSpared) ?? gapOf(fault)),
    ...abridge(faults.flatMap(describeMissedTargets)),
    ...describeUnreadDrops(faults),
    ...describeSparedClients(faults),
    ...faults
      .flatMap(({ replicatedClients = [] }) => replicatedClients)
      .map((name) => `whether every pod behind client ${name} has kept its own copy of the data (others may have served the reads)`),
    ...faults
      .flatMap(({ statelessClients = [] }) => statelessClients)
      .map(
        (name) => `whether the faults reached the data of client ${name} (the pods behind its address have no volume, and may be proxies)`,
      ),
    ...describeIdleClients(run),
    ...describeUnnoticed(
      entries.filter((draws) => missesOf(draws, faults).length === 0),
      run,
    ),
    ...(uncounted.size > 0 ? [`whether ${[...uncounted].join(", ")} hit anything (this lab does not count that)`] : []),
  ];
  found.notChecked.push(...new Set(gaps.filter((gap) => gap !== undefined)));
}

/** The file's bounds assume its durations. A service that never recovers has no such excuse. */
export function doubtOverruns({ faults = [] }: ExperimentRecord, found: Findings): void {
  const late = faults.find(({ overrunMs }) => overrunMs !== undefined);
  if (late === undefined) return;
  const reason = `${labelOf([late])} lasted ${seconds(late.overrunMs ?? 0)} longer than planned, because the lab could not clear it in time. Repeat the run.`;
  found.withdraw(reason, ({ subject }) => subject !== "cluster");
}

function describeSparedClients(faults: readonly FaultRecord[]): string[] {
  const [first = [], ...others] = faults.flatMap(({ sparedClients }) => (sparedClients === undefined ? [] : [sparedClients]));
  return first
    .filter((name) => others.every((some) => some.includes(name)))
    .map((name) => `durability of the pods behind client ${name} (no fault that loses or damages data is known to have hit one of them)`);
}

/** Such a store would pass without ever calling fsync. */
function describeCachedClients(faults: readonly FaultRecord[]): string[] {
  const cuts = faults.filter(({ observed }) => observed?.some(({ cuts }) => cuts !== undefined));
  const names = new Set(cuts.flatMap(({ cachedClients = [], allow }) => (allow?.includes("no-hits") ? [] : cachedClients)));
  return [...names]
    .filter((name) => cuts.every(({ cachedClients = [], sparedClients = [] }) => [...cachedClients, ...sparedClients].includes(name)))
    .map(
      (name) =>
        `no power-off could lose the unsynced writes of client ${name}, because a volume of its pods kept its cache ("not checked" says why). If that is expected, add \`allow: no-hits\`.`,
    );
}

function describeUnreadDrops(faults: readonly FaultRecord[]): string[] {
  const unread = faults.flatMap(({ observed = [], hitPods, fromMs }) => {
    const drop = observed.map(({ fault }) => fault).find((fault) => "dropDirty" in fault);
    if (drop === undefined) return [];
    const restarts = (fault: Fault): boolean =>
      fault.type === "power-off" || (fault.type === "kill" && [undefined, "container" in drop && drop.container].includes(fault.container));
    const later = faults.filter(
      (one) => one.fromMs > fromMs && one.miss === undefined && one.observed?.some(({ fault }) => restarts(fault)),
    );
    return (hitPods ?? [drop.target]).filter(
      (pod) => !later.some((one) => (one.hitPods ?? [one.observed?.[0]?.fault.target]).includes(pod)),
    );
  });
  const reason = "unless its store has restarted since (it may answer from memory; add a later `kill` of the whole pod)";
  return unread.length === 0 ? [] : [`the loss of what dropDirty dropped in ${abridge([...new Set(unread)], 3).join(", ")}, ${reason}`];
}

const describeMissedTargets = ({ key, fromMs, missedTargets, allow }: FaultRecord): string[] =>
  missedTargets === undefined || allow?.includes("no-hits")
    ? []
    : [`the ${key} at ${seconds(fromMs)} on ${abridge(missedTargets, 3).join(", ")} (it hit only its other targets)`];

/** A fault without a count of hits has missed if another kept its target from running all the while. */
function withShadow(record: FaultRecord, all: readonly FaultRecord[]): FaultRecord {
  const { observed = [], targets = [], fromMs, untilMs } = record;
  const covers = (other: FaultRecord): boolean =>
    other.fromMs <= fromMs + shadowSlackMs &&
    other.untilMs >= untilMs - shadowSlackMs &&
    observed.every((one) => other.observed?.some(({ fault }) => stopsTargetOf(fault, one.fault)));
  const shadow = observed.length > 0 && untilMs - fromMs > 2 * shadowSlackMs && targets.length < 2 && all.find(covers);
  return shadow ? { ...record, miss: `its target did not run meanwhile, because of the fault "${shadow.name}"` } : record;
}

function stopsTargetOf(one: Fault, other: Fault): boolean {
  // A program may ignore another signal.
  const isKilling = one.type === "kill" && (one.signal ?? "SIGKILL") === "SIGKILL";
  const isStopping = (isKilling || one.type === "power-off" || one.type === "pause") && !("container" in one);
  const needsRunning =
    other.type === "clock-skew" || (other.type === "stress" && (scopeOf(other.target) === "lab" || one.type !== "pause"));
  return isStopping && needsRunning && `${other.target}/`.startsWith(`${one.target}/`);
}

function labelOf([first, ...others]: readonly FaultRecord[], end = ","): string {
  const label = `the fault "${first?.name}" at ${seconds(first?.fromMs ?? 0)}`;
  return others.length === 0 ? label : `${label}, like the ${others.length} later of its kind${end}`;
}

function takersOf({ type, target }: Fault): string[] {
  if (target.startsWith("serviceaccount/")) return ["throttle", "api-error"];
  if (type === "dns-fault") return [type, "partition"];
  return hitUnitOf(type) === "packet" || type === "http-fault" ? ["partition", "power-off"] : [];
}

/** A packet, lookup or request that one fault takes does not reach the next. */
function rivalOf(draws: readonly FaultRecord[], missed: Fault, all: readonly FaultRecord[]): string {
  const takers = takersOf(missed);
  const stops = ({ type, target }: Fault): boolean => ["pause", "kill"].includes(type) && target === missed.target;
  const rival = all.find(
    (other) =>
      !draws.includes(other) &&
      other.observed?.some(
        ({ fault, hits }) =>
          (takers.includes(fault.type) || stops(fault)) &&
          hits !== 0 &&
          (scopeOf(fault.target) !== "service account" || fault.target === missed.target),
      ) &&
      draws.every(({ fromMs, untilMs }) => other.fromMs <= fromMs + shadowSlackMs && other.untilMs >= untilMs - shadowSlackMs),
  );
  return rival === undefined ? "" : `, or the fault "${rival.name}" came first`;
}

function missesOf(draws: readonly FaultRecord[], all: readonly FaultRecord[]): string[] {
  if (draws[0]?.allow?.includes("no-hits")) return [];
  const remedy = "If that is expected, add `allow: no-hits`.";
  if (draws.every(({ miss }) => miss !== undefined)) return [`${labelOf(draws)} did not work as planned: ${draws[0]?.miss}. ${remedy}`];
  if (draws.every(({ bypass }) => bypass !== undefined))
    return [`${labelOf(draws)} was most likely not in the load's path: ${draws[0]?.bypass}. ${remedy}`];
  return [
    ...groupBy(
      draws.flatMap(({ observed = [] }) => observed),
      ({ fault }) => fault.type,
    ).values(),
  ]
    .filter((some) => some.every(({ hits }) => hits === 0))
    .map((some) => (some[0] as ObservedFault).fault)
    .map(
      (fault) =>
        `${labelOf(draws)} hit no ${hitUnitOf(fault.type)}${Number(draws[0]?.observed?.length) > 1 ? ` with its ${fault.type}` : ""}. Most likely ${explainMiss(fault)}${rivalOf(draws, fault, all)}. ${remedy}`,
    );
}

/** A fault with one exact path, or with headers, is aimed at what it hit. */
function onlyProbesOf(draws: readonly FaultRecord[]): string[] {
  const hit = draws.flatMap(({ observed = [] }) => observed).filter(({ hits }) => hits !== 0);
  const isStray = ({ fault, hits, probeHits }: ObservedFault): boolean =>
    (fault.type !== "http-fault" || (/[*?]/.test(fault.path ?? "*") && !fault.requestHeaders)) &&
    probeHits !== undefined &&
    probeHits === hits;
  if (draws[0]?.allow?.includes("no-hits") || hit.length === 0 || !hit.every(isStray)) return [];
  const remedy = `${hit[0]?.fault.type === "http-fault" ? "give their exact `path`, or " : ""}add \`allow: no-hits\``;
  return [`${labelOf(draws)} hit only the kubelet's probes, and none of the load. If that is expected, ${remedy}.`];
}

function earlyEndOf(draws: readonly FaultRecord[]): string[] {
  const [first] = draws;
  if (first === undefined || first.allow?.includes("early-end") || draws.some(({ earlyEnd }) => earlyEnd === undefined)) return [];
  return [`${labelOf(draws)} ended early: ${first.earlyEnd}. If that is expected, add \`allow: early-end\`.`];
}

function latePeersOf(draws: readonly FaultRecord[]): string[] {
  const [first] = draws;
  if (first === undefined || first.allow?.includes("early-end") || draws.some(({ latePeers }) => latePeers === undefined)) return [];
  return [
    `${labelOf(draws)} did not cover all of \`${first.key === "chaos" ? "target" : "from"}\` to its end: ${first.latePeers} came to match it later. If that is expected, add \`allow: early-end\`.`,
  ];
}

/** A fault as short as a kill has its effects after its span. */
function unseenBy({ calls, everyMs = 0 }: Series, draws: readonly FaultRecord[], call: string, remedy: string): string[] {
  const isSeen = ({ fromMs, untilMs }: FaultRecord): boolean =>
    untilMs - fromMs < denseMsMax || calls.some(({ atMs, tookMs }) => atMs <= untilMs && atMs + tookMs >= fromMs);
  if (everyMs <= denseMsMax || draws[0]?.allow?.includes("no-hits") || draws.some(isSeen)) return [];
  return [`no ${call} ran during ${labelOf(draws, "")}. ${remedy}`];
}

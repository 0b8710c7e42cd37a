// Whether each fault has hit and lasted, from what the lab observed. Pure.
import { groupBy } from "@lenj/base";
import { explainMiss, hitUnitOf, type VolumeCut } from "@lenj/faults";
import { type Reason, reasonsOf } from "../reasons.js";
import type { ClientRecord, ExperimentRecord, FaultRecord, ObservedFault } from "../record.js";
import { endOf } from "./calls.js";
import { abridge, seconds } from "./findings.js";
import { waitMsMax } from "./outages.js";

/** The draws of one random choice, or the runs of a Schedule, count together: one that hits and one that lasts are enough. */
export function checkFaults(record: ExperimentRecord): Reason[] {
  return [...groupBy(record.faults ?? [], ({ path }) => path.join()).values()].flatMap((draws) => {
    const { name, fromMs, allow = [] } = draws[0] as FaultRecord;
    const label = `the fault "${name}" at ${seconds(fromMs)}${draws.length > 1 ? `, like the ${draws.length - 1} later of its kind,` : ""}`;
    const ofAll = (allowance: (typeof allow)[number], find: (draw: FaultRecord) => string | undefined): string[] => {
      const found = allow.includes(allowance) ? [undefined] : draws.map(find);
      return found.includes(undefined) ? [] : [`${label} ${found[0]}. If that is expected, add \`allow: ${allowance}\`.`];
    };
    const failedCuts = draws.flatMap(volumesOf).filter(({ hasFailed }) => hasFailed);
    return [
      ...reasonsOf(
        "fault-missed",
        ofAll("no-hits", (draw) => findMiss(draw, record)),
      ),
      ...reasonsOf("cache-kept", [
        ...ofAll("no-hits", (draw) => (record.clients ?? []).map((client) => findKeptCache(draw, client)).find(Boolean)),
        ...failedCuts.map(({ volume, spared }) => `${volume} may not be as a power failure leaves it, because ${spared}`),
      ]),
      ...reasonsOf("fault-ended-early", record.isInterrupted ? [] : ofAll("early-end", findEarlyEnd)),
    ];
  });
}

function findMiss(fault: FaultRecord, { requests, probes = [], clients = [] }: ExperimentRecord): string | undefined {
  const { miss, bypass, observed = [], fromMs, untilMs } = fault;
  if (miss !== undefined) return `did not work as planned: ${miss}`;
  if (bypass !== undefined) return `was not in the load's path: ${bypass}`;
  const idle = observed.find(({ hits }) => hits === 0)?.fault;
  if (idle) return `hit no ${hitUnitOf(idle.type)}${observed.length > 1 ? ` with its ${idle.type}` : ""}. Most likely ${explainMiss(idle)}`;
  if (requests.length + probes.length + clients.length > 0 && observed.length > 0 && observed.every(hitOnlyProbes))
    return "hit only the kubelet's probes, and none of the load";
  // A fault as short as a kill has its effects after its span.
  const isUnseen = ({ everyMs = 0, calls }: (typeof requests)[number]): boolean =>
    Math.min(everyMs, untilMs - fromMs) > waitMsMax && !calls.some((call) => call.atMs <= untilMs && endOf(call) >= fromMs);
  const [load, probe] = [requests.find(isUnseen), probes.find(isUnseen)];
  return (load && `fell between two requests to ${load.name}`) ?? (probe && `fell between two checks of probe ${probe.name}`);
}

/** A fault with one exact path, or with headers, is aimed at what it hit. */
const hitOnlyProbes = ({ fault, hits, probeHits }: ObservedFault): boolean =>
  probeHits !== undefined &&
  probeHits === hits &&
  (fault.type !== "http-fault" || (/[*?]/.test(fault.path ?? "*") && !fault.requestHeaders));

const volumesOf = ({ observed = [] }: FaultRecord): VolumeCut[] =>
  observed.flatMap(({ cuts = [] }) => cuts.flatMap(({ volumes }) => volumes));

/** A store that keeps its cache would pass without ever calling fsync. Its data is in the PVCs of its namespace, or else in the other volumes. */
function findKeptCache(fault: FaultRecord, { name, namespaces }: ClientRecord): string | undefined {
  const powerOff = fault.observed?.find(({ fault }) => fault.type === "power-off" && !fault.graceful && !fault.keepCache);
  if (powerOff === undefined) return undefined;
  const volumes = volumesOf(fault).filter(({ volume }) => {
    const [, namespace] = volume.split("/");
    return namespace === undefined || (namespaces?.includes(namespace) ?? namespace !== "kube-system");
  });
  const claims = volumes.filter(({ volume }) => !volume.startsWith("pod/"));
  const kept = (claims.length > 0 ? claims : volumes).flatMap(({ volume, spared }) =>
    spared === undefined ? [] : `${volume} (${spared})`,
  );
  const what = powerOff.cuts === undefined ? ["the disks of this lab"] : abridge(kept, 3);
  return what.length === 0 ? undefined : `could not lose the unsynced writes of client ${name}, because of the cache of ${what.join(", ")}`;
}

const findEarlyEnd = ({ earlyEnd, latePeers, key }: FaultRecord): string | undefined =>
  (earlyEnd && `ended early: ${earlyEnd}`) ||
  (latePeers && `did not cover all of \`${key === "chaos" ? "target" : "from"}\` to its end: ${latePeers} came to match it later`) ||
  undefined;

// A lab as plain data: what its disks, nodes and supervisor hold, but not the memory of its processes.
//
// C1. Saving changes nothing, so the same trace gives the same checkpoint.
// C2. There is no checkpoint of a state that a restart of all processes would not bring back.
import { type FaultType, parsePodTarget, scopeOf } from "@lenj/faults";
import type { ActiveFault, LabEvent, LabService, LabStatus, ProcessRecord } from "@lenj/lab";
import type { coordinationv1 } from "@lenj/proto/k8s";
import type { SavedPods } from "@lenj/virtual-pods/virtual-pods";
import type { SavedDisk } from "@lenj/virtual-world/store";
import type { APIServers } from "../api/api-servers.js";
import type { Authority } from "../pki/notary.js";
import type { Mirror } from "../store/mirror.js";

export interface LabCheckpoint {
  readonly steps: number;
  readonly timeMs: number;
  readonly traceHash: string;
  readonly disks: readonly SavedDisk[];
  /** The index of the store's leader. */
  readonly leader: number;
  readonly pods: SavedPods;
  readonly processes: readonly { readonly record: ProcessRecord; readonly log: readonly string[] }[];
  readonly events: readonly LabEvent[];
  /** Those that have ended, and then the active ones. */
  readonly faults: readonly ActiveFault[];
  readonly cuts: LabStatus["cuts"];
  readonly authority: Authority;
  /** By the name of the Lease. Only those that are running. */
  readonly leaseHolders: ReadonlyMap<string, string>;
}

/** The others count their hits in a process, or keep one from starting. */
const restorableHostFaults: readonly FaultType[] = ["kill", "pause", "power-off", "partition", "delay", "loss", "bandwidth"];

export function saveCheckpoint(servers: APIServers, mirror: Mirror, lab: LabService, authority: Authority): LabCheckpoint | undefined {
  const { supervisor, stores, nodes } = servers;
  const { loop } = supervisor;
  const leader = stores.findIndex((store) => store.status()?.role === "leader");
  const isSettled =
    leader >= 0 && servers.processes.some((server) => servers.isReady(server)) && !stores.some(({ disk }) => disk.hasIncoming);
  if (!isSettled || lab.isClearing || !lab.knownFaults.every((fault) => isRestorable(fault, servers))) return undefined;
  const pods = nodes.pods.save();
  return (
    pods && {
      steps: loop.eventsRun,
      timeMs: loop.nowMs,
      traceHash: loop.traceHash(),
      disks: stores.map(({ disk }) => disk.save()),
      leader,
      pods,
      processes: supervisor.processes.map(({ record, log }) => ({ record, log: [...log.lines] })),
      events: [...supervisor.events.retained],
      faults: [...lab.endedFaults, ...lab.knownFaults],
      cuts: supervisor.cuts,
      authority: { ...authority },
      leaseHolders: leaseHoldersOf(servers, mirror),
    }
  );
}

function leaseHoldersOf({ supervisor }: APIServers, mirror: Mirror): Map<string, string> {
  const holders = new Map<string, string>();
  for (const kind of ["controller-manager", "scheduler"]) {
    const holder = mirror.object<coordinationv1.Lease>(`leases/kube-system/kube-${kind}`)?.spec?.holderIdentity;
    // The user may have given the Lease to somebody else.
    if (holder?.startsWith(`${kind}-1_`) && supervisor.process(`${kind}-1`).isResponsive) holders.set(`kube-${kind}`, holder);
  }
  return holders;
}

function isRestorable({ fault, session, injectedAtMs }: ActiveFault, { nodes }: APIServers): boolean {
  if (session !== undefined) return false;
  if (scopeOf(fault.target) === "lab") return restorableHostFaults.includes(fault.type);
  const key = parsePodTarget(fault.target);
  const pod = [...nodes.byName.values()]
    .flatMap(({ runtime }) => runtime.all())
    .findLast(({ namespace, name }) => namespace === key?.namespace && name === key.name);
  // A container that started later has escaped the fault, and another injection would hit it.
  return pod?.containers.every(({ startedAtMs }) => startedAtMs <= injectedAtMs) ?? false;
}

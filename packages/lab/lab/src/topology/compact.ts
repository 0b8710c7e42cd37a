// A lab in fewer processes (`lenj up --compact`): the agents of a node share one, and so do controller-manager, scheduler and DNS. Pure.
//
// C1. Components keep their names, addresses and flags, so a lab may be compact at one start and not at the next.
import type { ProcessSpec, Topology } from "./spec.js";

const colocatedKinds = ["controller-manager", "scheduler", "dns", "runtime", "kubelet", "proxy"] as const;
export type ColocatedKind = (typeof colocatedKinds)[number];

/** One of several components in a process. */
export interface ColocatedComponent {
  readonly kind: ColocatedKind;
  readonly args: readonly string[];
  readonly logFile: string;
  /** It starts only at the supervisor's request. */
  readonly isStopped?: boolean;
}

/** From the supervisor to a combined process. A component is named by its log. */
export interface ColocatedRequest {
  readonly logFile: string;
  readonly isWanted: boolean;
}

/** In return: that component has started, or has exited while the others continue. */
export interface ColocatedReport {
  readonly logFile: string;
  readonly exitCode?: number;
}

const sharedHost = "controller-manager-1";

export function compacted({ hosts, processes }: Topology): Topology {
  const canShare = ({ kind, program }: ProcessSpec): boolean => program === undefined && colocatedKinds.some((one) => one === kind);
  // The further DNS replicas that the user asked for are there to fail on their own.
  const movable = processes.filter((spec) => canShare(spec) && (["scheduler-1", "dns-1"].includes(spec.host) || spec.joinsFirstReplica));
  const movedHosts = processes.some((spec) => spec.host === sharedHost && canShare(spec)) ? movable.map(({ host }) => host) : [];
  const aliases = hosts.filter(({ name }) => movedHosts.includes(name)).map(({ address }) => address);
  return {
    hosts: hosts.filter(({ name }) => !movedHosts.includes(name)).map((host) => (host.name === sharedHost ? { ...host, aliases } : host)),
    processes: processes.map((spec) =>
      canShare(spec) ? { ...spec, host: movedHosts.includes(spec.host) ? sharedHost : spec.host, sharesProcess: true } : spec,
    ),
  };
}

/** The components of each process. */
export function groupByProcess(specs: readonly ProcessSpec[]): [ProcessSpec, ...ProcessSpec[]][] {
  const groups = new Map<string, [ProcessSpec, ...ProcessSpec[]]>();
  for (const spec of specs) {
    const key = spec.sharesProcess === true ? spec.host : spec.name;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [spec]);
    else group.push(spec);
  }
  return [...groups.values()];
}

// Chooses the pod to evict under node pressure. Upstream: pkg/kubelet/eviction.
import type { corev1 } from "@lenj/proto/k8s";
import { formatBinary, wholeUnits } from "../../cgroups/core/amount.js";
import { podRequests } from "../../cgroups/core/pod-resources.js";
import { isCriticalPod } from "../../pods/core/identity.js";
import { amountOf, type EvictionThresholds, type ScarceResource } from "./thresholds.js";

/** Thresholds that pods go for only when the node stays below them, and that leave the pods time to end. */
export interface SoftEviction {
  readonly thresholds: EvictionThresholds;
  /** How long the node has to stay below them. */
  readonly graceMs: Readonly<Record<Shortage["resource"], number>>;
  /** Upper bound for the pods' own grace periods. */
  readonly podGraceSecondsMax: number;
}

/** What is left on the node. */
export interface NodeSupply {
  readonly memoryAvailableBytes: number;
  readonly memoryCapacityBytes: number;
  readonly nodefsAvailableBytes: number;
  readonly nodefsCapacityBytes: number;
  readonly nodefsInodesFree: number;
  readonly nodefsInodes: number;
  /** Absent if processes are not counted. */
  readonly processes?: { readonly count: number; readonly max: number } | undefined;
}

export type Shortage = {
  readonly resource: ScarceResource;
  readonly available: string;
  readonly threshold: string;
};

export function shortages(supply: NodeSupply, thresholds: EvictionThresholds): Shortage[] {
  const { count = 0, max = 0 } = supply.processes ?? {};
  const stocks: readonly (readonly [ScarceResource, available: number, capacity: number])[] = [
    ["memory", supply.memoryAvailableBytes, supply.memoryCapacityBytes],
    ["ephemeral-storage", supply.nodefsAvailableBytes, supply.nodefsCapacityBytes],
    ["inodes", supply.nodefsInodesFree, supply.nodefsInodes],
    ["pids", max - count, max],
  ];
  return stocks.flatMap(([resource, available, capacity]) => {
    const threshold = amountOf(thresholds[resource], capacity);
    // Some file systems count no inodes.
    if (capacity === 0 || available >= threshold) return [];
    const isBytes = resource === "memory" || resource === "ephemeral-storage";
    const isShare = thresholds[resource]?.endsWith("%") === true;
    return {
      resource,
      available: isBytes ? formatBinary(Math.floor(available)) : String(available),
      threshold: isBytes && !isShare ? formatBinary(threshold) : String(threshold),
    };
  });
}

export interface Used {
  readonly memoryBytes: number;
  /** Writable layers, logs and volumes on the node's disk. */
  readonly storageBytes: number;
}

export interface PodUse extends Used {
  readonly containers: ReadonlyMap<string, Used>;
  /** Bytes on the disk of emptyDir volumes, by name. */
  readonly volumes: ReadonlyMap<string, number>;
  readonly processes?: number | undefined;
}

export interface EvictionCandidate {
  readonly pod: corev1.Pod;
  /** Undefined: it has no statistics, as before its sandbox exists. */
  readonly used: PodUse | undefined;
}

/**
 * The pod to evict: one without statistics first, then one using more of what is short than it requested,
 * then the lower priority, then by how far above its request.
 * Critical and static pods are never evicted. Inode pressure ranks pods by disk usage. PIDs have no request, so any usage exceeds it.
 */
export function chooseVictim(candidates: readonly EvictionCandidate[], resource: Shortage["resource"]): EvictionCandidate | undefined {
  const [name, field] = resource === "memory" ? (["memory", "memoryBytes"] as const) : (["ephemeral-storage", "storageBytes"] as const);
  const excessOf = ({ pod, used }: EvictionCandidate): number =>
    resource === "pids" ? Math.max(used?.processes ?? 0, 1) : (used?.[field] ?? 0) - (podRequests(pod)[name] ?? 0);
  const ranked = candidates
    .filter((candidate) => !isCriticalPod(candidate.pod) && candidate.pod.metadata?.deletionTimestamp === undefined)
    .map((candidate) => ({
      candidate,
      // PID pressure ranks by priority first.
      excess: candidate.used === undefined ? Number.MAX_VALUE : excessOf(candidate),
      isUnknown: candidate.used === undefined && resource !== "pids",
      priority: candidate.pod.spec?.priority ?? 0,
    }))
    .sort(
      (left, right) =>
        Number(right.isUnknown) - Number(left.isUnknown) ||
        Number(right.excess > 0) - Number(left.excess > 0) ||
        left.priority - right.priority ||
        right.excess - left.excess,
    );
  return ranked[0]?.candidate;
}

export interface EvictionReport {
  readonly message: string;
  /** Of the Event. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** What the evicted pod and its Event say; containers above their requests are named. */
export function evictionReport({ resource, threshold, available }: Shortage, { pod, used }: EvictionCandidate): EvictionReport {
  const low = `The node was low on resource: ${resource}. Threshold quantity: ${threshold}, available: ${available}. `;
  if (used === undefined) return { message: low };
  const fields: Partial<Record<Shortage["resource"], keyof Used>> = { memory: "memoryBytes", "ephemeral-storage": "storageBytes" };
  const field = fields[resource];
  const containers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].flatMap(({ name, resources }) => {
    const bytes = field === undefined ? undefined : used.containers.get(name)?.[field];
    const request = resources?.requests?.[resource] ?? "0";
    return bytes === undefined || bytes <= wholeUnits(request) ? [] : { kind: "Container", name, usage: formatBinary(bytes), request };
  });
  const request = resource === "memory" ? pod.spec?.resources?.requests?.[resource] : undefined;
  const whole =
    request === undefined ? undefined : { kind: "Pod", name: pod.metadata?.name ?? "", usage: formatBinary(used.memoryBytes), request };
  const blamed = [...(whole ? [whole] : []), ...containers].map(
    (one) => `${one.kind} ${one.name} was using ${one.usage}, request is ${one.request}, has larger consumption of ${resource}. `,
  );
  return {
    message: low + blamed.join(""),
    annotations: {
      ...(whole && { offending_pod: whole.name, offending_pod_usage: whole.usage }),
      offending_containers: containers.map(({ name }) => name).join(),
      offending_containers_usage: containers.map(({ usage }) => usage).join(),
      starved_resource: resource,
    },
  };
}

/** Since when each of the shortages `found` has lasted without a break. */
export function noteShortages(
  before: ReadonlyMap<Shortage["resource"], number>,
  found: readonly Shortage[],
  nowMs: number,
): ReadonlyMap<Shortage["resource"], number> {
  return new Map(found.map(({ resource }) => [resource, before.get(resource) ?? nowMs]));
}

export type Pressure = "MemoryPressure" | "DiskPressure" | "PIDPressure";

const pressures: Readonly<Record<Shortage["resource"], Pressure>> = {
  memory: "MemoryPressure",
  "ephemeral-storage": "DiskPressure",
  inodes: "DiskPressure",
  pids: "PIDPressure",
};

/** When each pressure was last seen; a node has it for the transition period after that, so that it does not flap. */
export function notePressures(
  before: ReadonlyMap<Pressure, number>,
  found: readonly Shortage[],
  nowMs: number,
  transitionMs: number,
): ReadonlyMap<Pressure, number> {
  const seen = new Map(before);
  for (const { resource } of found) seen.set(pressures[resource], nowMs);
  return new Map([...seen].filter(([, seenMs]) => seenMs === nowMs || nowMs - seenMs < transitionMs));
}

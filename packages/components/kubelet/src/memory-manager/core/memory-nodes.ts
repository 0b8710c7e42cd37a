// Chooses the NUMA nodes for the memory of a Guaranteed pod's containers. Pure.
//
// N1. A container has its memory from as few nodes as hold it.
// N2. A node serves containers that need it alone, or one group of nodes; never both.
// N3. What an init container had is used again by the pod's containers after it.
// Source: pkg/kubelet/cm/memorymanager/policy_static.go.
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../../cgroups/core/amount.js";
import { hasPodLevelResources, qosClass } from "../../cgroups/core/pod-resources.js";
import { isRestartableInit } from "../../pods/core/containers.js";
import { podUID } from "../../pods/core/identity.js";

export interface MemoryNode {
  readonly id: number;
  readonly totalBytes: number;
  /** Of them, for the system. */
  readonly reservedBytes: number;
}

/** In the form of upstream's state file. */
export interface MemoryBlock {
  readonly numaAffinity: readonly number[];
  readonly type: "memory";
  readonly size: number;
}

/** Memory by pod and container. */
export type MemoryAssignments = Readonly<Record<string, Readonly<Record<string, readonly MemoryBlock[]>>>>;

export interface MemoryNodeState {
  readonly numberOfAssignments: number;
  readonly memoryMap: {
    readonly memory: {
      readonly total: number;
      readonly systemReserved: number;
      readonly allocatable: number;
      readonly reserved: number;
      readonly free: number;
    };
  };
  /** The nodes that it serves containers together with, itself among them. */
  readonly cells: readonly number[];
}

/** By node. */
export type HostMemory = Readonly<Record<string, MemoryNodeState>>;

export function hostMemory(nodes: readonly MemoryNode[], assignments: MemoryAssignments): HostMemory {
  const host: Record<string, MemoryNodeState> = Object.fromEntries(
    nodes.map(({ id, totalBytes: total, reservedBytes: systemReserved }) => {
      const allocatable = Math.max(total - systemReserved, 0);
      const memory = { total, systemReserved, allocatable, reserved: 0, free: allocatable };
      return [id, { numberOfAssignments: 0, memoryMap: { memory }, cells: [id] }];
    }),
  );
  for (const { numaAffinity: cells, size } of Object.values(assignments).flatMap((containers) => Object.values(containers).flat())) {
    let left = size;
    for (const id of cells) {
      const before = host[id];
      if (before === undefined) continue;
      const { memory } = before.memoryMap;
      const taken = Math.min(left, memory.free);
      left -= taken;
      const after = { ...memory, reserved: memory.reserved + taken, free: memory.free - taken };
      host[id] = { numberOfAssignments: before.numberOfAssignments + 1, memoryMap: { memory: after }, cells };
    }
  }
  return host;
}

/** The pod's memory by container; empty: it is no matter of ours; or the reason why there is none. */
export function assignMemory(
  pod: corev1.Pod,
  assignments: MemoryAssignments,
  nodes: readonly MemoryNode[],
): Readonly<Record<string, readonly MemoryBlock[]>> | string {
  if (qosClass(pod) !== "Guaranteed" || hasPodLevelResources(pod)) return {};
  const own: Record<string, readonly MemoryBlock[]> = {};
  const finished: string[] = [];
  for (const container of [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])]) {
    const size = wholeUnits(container.resources?.requests?.["memory"] ?? container.resources?.limits?.["memory"]);
    const host = hostMemory(nodes, { ...assignments, [podUID(pod)]: own });
    const left = finished.flatMap((name) => own[name] ?? []);
    const numaAffinity = chooseNodes(host, size, (group) => sizeOf(left.filter((block) => isSame(block.numaAffinity, group))));
    if (numaAffinity === undefined)
      return "Allocate failed due to [memorymanager] failed to get the default NUMA affinity, no NUMA nodes with enough memory is available, which is unexpected";
    // N3.
    let reused = size;
    for (const name of finished) {
      own[name] = (own[name] ?? []).map((block) => {
        if (!isSame(block.numaAffinity, numaAffinity)) return block;
        const taken = Math.min(block.size, reused);
        reused -= taken;
        return { ...block, size: block.size - taken };
      });
    }
    own[container.name] = [{ numaAffinity, type: "memory", size }];
    if ((pod.spec?.initContainers ?? []).includes(container) && !isRestartableInit(container)) finished.push(container.name);
  }
  return own;
}

/** `reusable`: what the pod has already on just these nodes. */
function chooseNodes(host: HostMemory, size: number, reusable: (group: readonly number[]) => number): readonly number[] | undefined {
  const ids = Object.keys(host).map(Number);
  const sum = (group: readonly number[], field: "allocatable" | "free"): number =>
    group.reduce((total, id) => total + (host[id]?.memoryMap.memory[field] ?? 0), 0);
  for (let count = 1; count <= ids.length; count++) {
    // N1.
    const fitting = groupsOf(ids, count).find(
      (group) => sum(group, "allocatable") >= size && isFreeFor(host, group) && sum(group, "free") + reusable(group) >= size,
    );
    if (fitting !== undefined) return fitting;
  }
  return undefined;
}

// N2.
function isFreeFor(host: HostMemory, group: readonly number[]): boolean {
  return group.every((id) => {
    const { numberOfAssignments = 0, cells = [] } = host[id] ?? {};
    return numberOfAssignments === 0 || isSame(cells, group);
  });
}

/** All ways to take `count` of them, lowest first. */
function groupsOf(ids: readonly number[], count: number): number[][] {
  if (count === 0) return [[]];
  return ids.flatMap((id, place) => groupsOf(ids.slice(place + 1), count - 1).map((rest) => [id, ...rest]));
}

function isSame(left: readonly number[], right: readonly number[]): boolean {
  return left.join() === right.join();
}

function sizeOf(blocks: readonly MemoryBlock[]): number {
  return blocks.reduce((total, { size }) => total + size, 0);
}

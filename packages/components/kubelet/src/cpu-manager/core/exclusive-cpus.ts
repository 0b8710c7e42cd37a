// Assigns exclusive CPUs to containers of Guaranteed pods that request whole CPUs. Pure.
//
// X1. No CPU is assigned to two pods, and no reserved CPU is assigned. All other containers share the rest, including the reserved CPUs.
// X2. Init containers, which run alone, use those of their pod, and more where they ask for more.
// Source: pkg/kubelet/cm/cpumanager/policy_static.go.
import type { corev1 } from "@lenj/proto/k8s";
import { milliUnits } from "../../cgroups/core/amount.js";
import { hasPodLevelResources, qosClass } from "../../cgroups/core/pod-resources.js";
import { isRestartableInit } from "../../pods/core/containers.js";
import { podUID } from "../../pods/core/identity.js";
import { chooseCPUs, formatCPUSet, type LogicalCPU } from "./cpu-set.js";

/** CPUs by pod and container. */
export type CPUAssignments = Readonly<Record<string, Readonly<Record<string, readonly number[]>>>>;

/** How many it is to have for itself. A pod with pod-level resources shares all. */
export function exclusiveCount(pod: corev1.Pod, container: corev1.Container): number {
  const milliCPU = milliUnits(container.resources?.requests?.["cpu"] ?? container.resources?.limits?.["cpu"]);
  return qosClass(pod) === "Guaranteed" && !hasPodLevelResources(pod) && milliCPU % 1_000 === 0 ? milliCPU / 1_000 : 0;
}

export function sharedCPUs(all: readonly LogicalCPU[], assignments: CPUAssignments): number[] {
  const taken = new Set(Object.values(assignments).flatMap((containers) => Object.values(containers).flat()));
  return all.map(({ id }) => id).filter((id) => !taken.has(id));
}

/** The pod's share by container, or the reason why there is none. */
export function assignExclusiveCPUs(
  pod: corev1.Pod,
  assignments: CPUAssignments,
  host: { readonly all: readonly LogicalCPU[]; readonly reserved: ReadonlySet<number> },
): Readonly<Record<string, readonly number[]>> | string {
  const free = new Set(sharedCPUs(host.all, assignments).filter((id) => !host.reserved.has(id)));
  const own: Record<string, readonly number[]> = {};
  const take = (count: number): readonly number[] | undefined => {
    const chosen = chooseCPUs(host.all, free, count);
    for (const id of chosen ?? []) free.delete(id);
    return chosen;
  };
  const lacking = (requested: number): string =>
    `Allocate failed due to not enough cpus available to satisfy request: requested=${requested}, available=${free.size}, which is unexpected`;
  const inits = pod.spec?.initContainers ?? [];
  for (const container of [...inits.filter(isRestartableInit), ...(pod.spec?.containers ?? [])]) {
    const count = exclusiveCount(pod, container);
    const chosen = count === 0 ? [] : take(count);
    if (chosen === undefined) return lacking(count);
    if (count > 0) own[container.name] = chosen;
  }
  const ofPod = Object.values(own).flat();
  for (const container of inits.filter((one) => !isRestartableInit(one))) {
    const count = exclusiveCount(pod, container);
    const more = take(Math.max(0, count - ofPod.length));
    if (more === undefined) return lacking(count);
    ofPod.push(...more);
    if (count > 0) own[container.name] = ofPod.slice(0, count);
  }
  return own;
}

/** In the form of the kernel: what a container may run on. */
export function cpusOf(pod: corev1.Pod, container: string, all: readonly LogicalCPU[], assignments: CPUAssignments): string {
  return formatCPUSet(assignments[podUID(pod)]?.[container] ?? sharedCPUs(all, assignments));
}

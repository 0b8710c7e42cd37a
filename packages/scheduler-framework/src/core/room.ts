// Whether a node has room left, told without asking the plugins. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeInfo, PlacedPod } from "./node-snapshot.js";
import { podRequests } from "./pod-resources.js";
import { priorityOf } from "./preemption.js";

/** False: the pod does not fit beside what is there and what is `kept` for others that matter as much. True: it may. */
export function hasRoom({ pods, allocatable, allocatablePods, requested }: NodeInfo, kept: readonly PlacedPod[], pod: corev1.Pod): boolean {
  const { milliCPU, memoryBytes } = podRequests(pod).actual;
  let [count, cpu, memory] = [pods.length + 1, requested.milliCPU + milliCPU, requested.memoryBytes + memoryBytes];
  for (const { pod: other, requests } of kept) {
    if (other.metadata?.uid === pod.metadata?.uid || priorityOf(other) < priorityOf(pod)) continue;
    count += 1;
    cpu += requests.actual.milliCPU;
    memory += requests.actual.memoryBytes;
  }
  return (
    count <= allocatablePods && (milliCPU === 0 || cpu <= allocatable.milliCPU) && (memoryBytes === 0 || memory <= allocatable.memoryBytes)
  );
}

// A quick check of CPU, memory and pod count that does not run the plugins.
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeInfo, PlacedPod } from "../core/node-snapshot.js";
import { podRequests } from "../core/pod-resources.js";
import { priorityOf } from "../core/preemption.js";

/** False if the pod cannot fit beside the node's pods and the `nominated` ones of at least its priority. True means that it may fit. */
export function hasCapacity(
  { pods, allocatable, allocatablePods, requested }: NodeInfo,
  nominated: readonly PlacedPod[],
  pod: corev1.Pod,
): boolean {
  const { milliCPU, memoryBytes } = podRequests(pod).actual;
  let count = pods.length + 1;
  let cpu = requested.milliCPU + milliCPU;
  let memory = requested.memoryBytes + memoryBytes;
  for (const { pod: other, requests } of nominated) {
    if (other.metadata?.uid === pod.metadata?.uid || priorityOf(other) < priorityOf(pod)) continue;
    count += 1;
    cpu += requests.actual.milliCPU;
    memory += requests.actual.memoryBytes;
  }
  return (
    count <= allocatablePods && (milliCPU === 0 || cpu <= allocatable.milliCPU) && (memoryBytes === 0 || memory <= allocatable.memoryBytes)
  );
}

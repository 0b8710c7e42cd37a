// How much a container may swap under LimitedSwap: as much of the node's swap as it requested of its memory. Pure.
// Source: kuberuntime_container_linux.go (configureContainerSwapResources); KEP-2400.
import type { corev1 } from "@lenj/proto/k8s";
import { isCriticalPod } from "../../pods/core/identity.js";
import { wholeUnits } from "./amount.js";
import { qosClass } from "./pod-resources.js";

export interface NodeSwap {
  readonly memoryBytes: number;
  readonly swapBytes: number;
}

/** Only Burstable pods swap, and of them only containers that may use more memory than they requested. */
export function swapLimitBytes(pod: corev1.Pod, container: corev1.Container, { memoryBytes, swapBytes }: NodeSwap): number {
  const { requests = {}, limits = {} } = container.resources ?? {};
  const request = wholeUnits(requests["memory"] ?? limits["memory"]);
  if (qosClass(pod) !== "Burstable" || isCriticalPod(pod) || request === 0 || request === wholeUnits(limits["memory"])) return 0;
  return Math.floor((request / memoryBytes) * swapBytes);
}

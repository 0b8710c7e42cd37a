// Chooses the pods to preempt for a critical pod that does not fit. Upstream: pkg/kubelet/preemption.
import type { corev1 } from "@lenj/proto/k8s";
import { podRequests, qosClass } from "../../cgroups/core/pod-resources.js";
import { isCriticalPod } from "../../pods/core/identity.js";
import type { PodVerdict } from "../../pods/core/status.js";
import { type AdmitInput, resourceShortage } from "./admit.js";

export const preempted: PodVerdict = {
  reason: "Preempting",
  message: "Preempted in order to admit critical pod",
  disruption: "Pod was preempted by Kubelet to accommodate a critical pod.",
};

const classes = ["Guaranteed", "Burstable", "BestEffort"];

/** None of them could stay. Pods of a better class are spared first, and of one class the larger ones. Empty: none has to go, or it would not help. */
export function choosePreempted(input: AdmitInput): corev1.Pod[] {
  const { pod, others } = input;
  if (!isCriticalPod(pod) || resourceShortage(input) === undefined) return [];
  const yields = (other: corev1.Pod): boolean =>
    !isCriticalPod(other) || (other.spec?.priority ?? Number.POSITIVE_INFINITY) < (pod.spec?.priority ?? 0);
  const staying = others.filter((other) => !yields(other));
  if (resourceShortage({ ...input, others: staying }) !== undefined) return [];
  const memory = (other: corev1.Pod): number => podRequests(other)["memory"] ?? 0;
  const rank = (other: corev1.Pod): number =>
    other.metadata?.deletionTimestamp === undefined ? classes.indexOf(qosClass(other)) : classes.length;
  const victims: corev1.Pod[] = [];
  for (const other of others.filter(yields).sort((left, right) => rank(left) - rank(right) || memory(right) - memory(left)))
    (resourceShortage({ ...input, others: [...staying, other] }) === undefined ? staying : victims).push(other);
  return victims;
}

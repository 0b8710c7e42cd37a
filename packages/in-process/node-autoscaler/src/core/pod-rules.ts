// Which pods cause a scale-up, and which keep their node. Pure.
// Upstream: the Cluster Autoscaler with its default flags; its FAQ, and simulator/drainability/rules.
import { compileLabelSelector, parseDurationNs } from "@lenj/apimachinery";
import { controllerOf, isPodFinished } from "@lenj/client/object-state";
import type { corev1, policyv1 } from "@lenj/proto/k8s";

const prefix = "cluster-autoscaler.kubernetes.io/";
export const safeToEvict = `${prefix}safe-to-evict`;
export const safeVolumes = `${prefix}safe-to-evict-local-volumes`;
export const scaleUpDelay = `${prefix}pod-scale-up-delay`;

/** --expendable-pods-priority-cutoff */
const priorityCutoff = -10;
/** --blocking-system-pod-distruption-timeout */
const systemPodBlocksMs = 3_600_000;
/** --skip-nodes-with-custom-controller-pods: only these are known to replace an evicted pod. */
const replacingKinds: readonly (string | undefined)[] = ["ReplicaSet", "ReplicationController", "StatefulSet", "Job"];
/** A deleted pod is no longer waited for this long after its grace period. */
const terminationSlackMs = 30_000;

const annotationOf = ({ metadata }: corev1.Pod, key: string): string | undefined => metadata?.annotations?.[key];
const ageMsOf = ({ metadata }: corev1.Pod, nowMs: number): number => nowMs - Date.parse(metadata?.creationTimestamp ?? "");

/** It neither causes a scale-up nor prevents a scale-down. */
export const isExpendable = ({ spec }: corev1.Pod): boolean => (spec?.priority ?? 0) < priorityCutoff;

/** It belongs to its node, and runs on no other. */
export const isNodeLocal = (pod: corev1.Pod): boolean =>
  annotationOf(pod, "kubernetes.io/config.mirror") !== undefined ||
  controllerOf(pod)?.kind === "DaemonSet" ||
  annotationOf(pod, `${prefix}daemonset-pod`) === "true";

export const isStuckTerminating = ({ metadata, spec }: corev1.Pod, nowMs: number): boolean =>
  nowMs > Date.parse(metadata?.deletionTimestamp ?? "") + (spec?.terminationGracePeriodSeconds ?? 30) * 1_000 + terminationSlackMs;

/** Whether the pod must leave before its node can be removed. */
export const mustMove = (pod: corev1.Pod, nowMs: number): boolean =>
  !isNodeLocal(pod) && !isPodFinished(pod) && !isExpendable(pod) && !isStuckTerminating(pod, nowMs);

/** A scheduler has tried, and is not preempting for it either. A pod with scheduling gates has another reason. */
export const isUnschedulable = ({ metadata, spec, status }: corev1.Pod): boolean =>
  !spec?.nodeName &&
  !status?.nominatedNodeName &&
  metadata?.deletionTimestamp === undefined &&
  status?.conditions?.some((one) => one.type === "PodScheduled" && one.status === "False" && one.reason === "Unschedulable") === true;

export const causesScaleUp = (pod: corev1.Pod, nowMs: number): boolean =>
  isUnschedulable(pod) && mustMove(pod, nowMs) && !isDelayed(pod, nowMs);

function isDelayed(pod: corev1.Pod, nowMs: number): boolean {
  const delay = annotationOf(pod, scaleUpDelay);
  try {
    return delay !== undefined && ageMsOf(pod, nowMs) < Number(parseDurationNs(delay)) / 1e6;
  } catch {
    // Upstream ignores an invalid duration too.
    return false;
  }
}

const isYoungSystemPod = (pod: corev1.Pod, nowMs: number): boolean =>
  pod.metadata?.namespace === "kube-system" && !(ageMsOf(pod, nowMs) > systemPodBlocksMs);

/** Whether a rule will treat the pod differently later, even if it does not change. */
export const dependsOnTime = (pod: corev1.Pod, nowMs: number): boolean =>
  pod.spec?.nodeName
    ? mustMove(pod, nowMs) && (isYoungSystemPod(pod, nowMs) || pod.metadata?.deletionTimestamp !== undefined)
    : isDelayed(pod, nowMs);

export const isCoveredBy = ({ metadata }: corev1.Pod, budget: policyv1.PodDisruptionBudget): boolean =>
  budget.metadata?.namespace === metadata?.namespace &&
  budget.spec?.selector !== undefined &&
  compileLabelSelector(budget.spec.selector).matches(metadata?.labels ?? {});

/** For a pod that must move, apart from what its PodDisruptionBudgets allow. */
export function mayEvict(pod: corev1.Pod, hasBudget: boolean, nowMs: number): boolean {
  const safe = annotationOf(pod, safeToEvict);
  if (safe === "true") return true;
  if (safe === "false" || safe === "on-completion" || !replacingKinds.includes(controllerOf(pod)?.kind)) return false;
  if (isYoungSystemPod(pod, nowMs) && !hasBudget) return false;
  const disposable = annotationOf(pod, safeVolumes)?.split(",") ?? [];
  return (pod.spec?.volumes ?? []).every(
    ({ name = "", hostPath, emptyDir }) =>
      disposable.includes(name) || (hostPath === undefined && (emptyDir === undefined || emptyDir.medium === "Memory")),
  );
}

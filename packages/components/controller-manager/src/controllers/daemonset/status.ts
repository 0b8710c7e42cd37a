// The status of a DaemonSet: it counts nodes, not pods. Source: pkg/controller/daemon/daemon_controller.go updateDaemonSetStatus.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isPodAvailable, isPodReady } from "../../core/pod-state.js";
import { byAge } from "./daemon-pods.js";
import type { NodeRules, NodeState } from "./nodes.js";

export function daemonSetStatus(
  set: appsv1.DaemonSet,
  nodes: readonly NodeState[],
  { isUpdated, minReadySeconds, nowMs }: Pick<NodeRules, "isUpdated" | "minReadySeconds" | "nowMs">,
): appsv1.DaemonSetStatus {
  const wanted = nodes.filter(({ fit }) => fit.shouldRun);
  const pods = wanted.flatMap((node): corev1.Pod[] => [...node.pods].sort(byAge).slice(0, 1));
  const numberAvailable = pods.filter((pod) => isPodAvailable(pod, minReadySeconds, nowMs)).length;
  return {
    ...set.status,
    observedGeneration: set.metadata?.generation ?? 0,
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: pods.length,
    numberMisscheduled: nodes.filter(({ fit, pods }) => !fit.shouldRun && pods.length > 0).length,
    numberReady: pods.filter(isPodReady).length,
    updatedNumberScheduled: pods.filter(isUpdated).length,
    numberAvailable,
    numberUnavailable: wanted.length - numberAvailable,
  };
}

// An object in half a line, for whoever reads what happened.
import type { KubeObject } from "@lenj/client";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { isGoing, isReady } from "../checkers/facts.js";

/** "Running, ready, on node-1, going"; "wants 3, has 2, 1 available". Empty for kinds that have nothing of the kind. */
export function digestOf(object: KubeObject): string {
  const parts = object.kind === "Pod" ? podParts(object) : object.kind === "Node" ? nodeParts(object) : countParts(object);
  return [...parts, ...(isGoing(object) ? ["going"] : [])].join(", ");
}

function podParts(pod: corev1.Pod): string[] {
  const { phase = "Pending", reason } = pod.status ?? {};
  const { nodeName } = pod.spec ?? {};
  return [
    reason === undefined ? phase : `${phase} (${reason})`,
    ...(isReady(pod) ? ["ready"] : []),
    nodeName === undefined ? "on no node" : `on ${nodeName}`,
  ];
}

function nodeParts(node: corev1.Node): string[] {
  const taints = (node.spec?.taints ?? []).map(({ key, effect }) => `${key}:${effect}`);
  return [isReady(node as corev1.Pod) ? "ready" : "not ready", ...taints];
}

/** Of whatever has replicas. */
function countParts(object: KubeObject): string[] {
  const { spec, status } = object as appsv1.ReplicaSet;
  if (typeof spec?.replicas !== "number") return [];
  return [`wants ${spec.replicas}`, `has ${status?.replicas ?? 0}`, `${status?.availableReplicas ?? 0} available`];
}

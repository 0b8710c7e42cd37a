// Matching a pod's node selector and node affinity terms against nodes, and tolerations against taints: one rule for the scheduler,
// the kubelet that admits the pod, and the DaemonSets that choose their nodes. Upstream: component-helpers scheduling/corev1.
import type { corev1, resourcev1 } from "@lenj/proto/k8s";

export interface SelectableNode {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

export function matchesNodeSelectorTerm(term: corev1.NodeSelectorTerm, node: SelectableNode): boolean {
  const expressions = term.matchExpressions ?? [];
  const fields = term.matchFields ?? [];
  // An empty term selects nothing.
  if (expressions.length + fields.length === 0) return false;
  return (
    expressions.every((expression) => matchesRequirement(expression, node.labels[expression.key ?? ""])) &&
    fields.every((field) => field.key === "metadata.name" && matchesRequirement(field, node.name))
  );
}

function matchesRequirement(requirement: corev1.NodeSelectorRequirement, value: string | undefined): boolean {
  const values = requirement.values ?? [];
  switch (requirement.operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
    case "Lt": {
      if (value === undefined || !/^[+-]?\d+$/.test(value) || !/^[+-]?\d+$/.test(values[0] ?? "")) return false;
      return requirement.operator === "Gt" ? BigInt(value) > BigInt(values[0] ?? "") : BigInt(value) < BigInt(values[0] ?? "");
    }
    default:
      return false;
  }
}

/** Whether the nodeSelector and the required node affinity admit the node. */
export function matchesRequiredAffinity(spec: Pick<corev1.PodSpec, "nodeSelector" | "affinity">, node: SelectableNode): boolean {
  if (!Object.entries(spec.nodeSelector ?? {}).every(([key, value]) => node.labels[key] === value)) return false;
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return required === undefined || (required.nodeSelectorTerms ?? []).some((term) => matchesNodeSelectorTerm(term, node));
}

/** An empty key or effect matches every taint. Lt and Gt never match: their feature gate is off. Source: Toleration.ToleratesTaint. */
export function tolerates(
  toleration: corev1.Toleration | resourcev1.DeviceToleration,
  taint: corev1.Taint | resourcev1.DeviceTaint,
): boolean {
  if (toleration.effect && toleration.effect !== taint.effect) return false;
  if (toleration.key && toleration.key !== taint.key) return false;
  const operator = toleration.operator || "Equal";
  return operator === "Exists" || (operator === "Equal" && (toleration.value ?? "") === (taint.value ?? ""));
}

/** The first taint of the given effects that nothing tolerates. */
export function findUntolerated(
  taints: readonly corev1.Taint[],
  tolerations: readonly corev1.Toleration[],
  effects: readonly string[],
): corev1.Taint | undefined {
  return taints.find((taint) => effects.includes(taint.effect ?? "") && !tolerations.some((toleration) => tolerates(toleration, taint)));
}

// Node labels that are deprecated, and the warnings for selectors that use them. Source: kubernetes pkg/api/node.
import type { FieldPath } from "@lenj/apimachinery";

const replaced = new Map([
  ["beta.kubernetes.io/arch", { since: "1.14", by: "kubernetes.io/arch" }],
  ["beta.kubernetes.io/os", { since: "1.14", by: "kubernetes.io/os" }],
  ["failure-domain.beta.kubernetes.io/region", { since: "1.17", by: "topology.kubernetes.io/region" }],
  ["failure-domain.beta.kubernetes.io/zone", { since: "1.17", by: "topology.kubernetes.io/zone" }],
  ["beta.kubernetes.io/instance-type", { since: "1.17", by: "node.kubernetes.io/instance-type" }],
]);

const advice = new Map([
  ...[...replaced].map(([label, { since, by }]) => [label, `deprecated since v${since}; use "${by}" instead`] as const),
  ["app.kubernetes.io/created-by", "deprecated since v1.9"],
  ["scheduler.alpha.kubernetes.io/preferAvoidPods", "deprecated since v1.22; use Taints and Tolerations instead"],
  ["node-role.kubernetes.io/master", 'use "node-role.kubernetes.io/control-plane" instead'],
]);

/** The label that replaced a beta label; any other label itself. */
export const gaLabelOf = (label: string): string => replaced.get(label)?.by ?? label;

/** `path` says which label is meant. */
export function labelWarnings(label: string, path: FieldPath): string[] {
  return advice.has(label) ? [`${path}: ${advice.get(label)}`] : [];
}

/** `path` is that of a field whose value is the label. */
export function labelValueWarnings(label: string, path: FieldPath): string[] {
  return advice.has(label) ? [`${path}: ${label} is ${advice.get(label)}`] : [];
}

/** For a node selector term or a label selector. */
export function expressionWarnings(
  { matchExpressions = [] }: { readonly matchExpressions?: readonly { readonly key: string }[] | undefined },
  path: FieldPath,
): string[] {
  return matchExpressions.flatMap(({ key }, position) =>
    labelValueWarnings(key, path.child("matchExpressions").index(position).child("key")),
  );
}

// The conditions of a terminating namespace. Pure.
// Source: pkg/controller/namespace/deletion/status_condition_utils.go.
import type { corev1 } from "@lenj/proto/k8s";

export interface Remaining {
  /** "deployments.apps", "pods." as upstream writes the core group. */
  readonly resource: string;
  readonly count: number;
  readonly finalizers: ReadonlyMap<string, number>;
}

export interface Left {
  readonly remaining: readonly Remaining[];
  /** One message for each resource that could not be emptied. */
  readonly failures: readonly string[];
  /** Group versions whose discovery fails. */
  readonly stale: readonly string[];
}

type Explanation = readonly [reason: string, message: string];

const listed = (items: readonly string[]): string => items.toSorted().join(", ");

/** Conditions of other types are kept. */
export function namespaceConditions(namespace: corev1.Namespace, left: Left, now: string): corev1.NamespaceCondition[] {
  const conditions = [...(namespace.status?.conditions ?? [])];
  for (const [type, problem, healthy] of explanations(left)) {
    const [reason, message] = problem || healthy;
    const status = problem ? "True" : "False";
    const at = conditions.findIndex((condition) => condition.type === type);
    const lastTransitionTime = (conditions[at]?.status === status && conditions[at]?.lastTransitionTime) || now;
    conditions[at < 0 ? conditions.length : at] = { type, status, lastTransitionTime, reason, message } as corev1.NamespaceCondition;
  }
  return conditions;
}

function explanations({ remaining, failures, stale }: Left): [type: string, problem: Explanation | false, healthy: Explanation][] {
  const finalizers = new Map<string, number>();
  for (const entry of remaining) for (const [name, count] of entry.finalizers) finalizers.set(name, (finalizers.get(name) ?? 0) + count);
  const staleText = listed(stale.map((name) => `${name}: stale GroupVersion discovery: ${name}`));
  const contentText = listed(remaining.map(({ resource, count }) => `${resource} has ${count} resource instances`));
  const finalizerText = listed([...finalizers].map(([name, count]) => `${name} in ${count} resource instances`));
  return [
    [
      "NamespaceDeletionDiscoveryFailure",
      stale.length > 0 && [
        "DiscoveryFailed",
        `Discovery failed for some groups, ${stale.length} failing: unable to retrieve the complete list of server APIs: ${staleText}`,
      ],
      ["ResourcesDiscovered", "All resources successfully discovered"],
    ],
    ["NamespaceDeletionGroupVersionParsingFailure", false, ["ParsedGroupVersions", "All legacy kube types successfully parsed"]],
    [
      "NamespaceDeletionContentFailure",
      failures.length > 0 && [
        "ContentDeletionFailed",
        `Failed to delete all resource types, ${failures.length} remaining: ${listed(failures)}`,
      ],
      ["ContentDeleted", "All content successfully deleted, may be waiting on finalization"],
    ],
    [
      "NamespaceContentRemaining",
      remaining.length > 0 && ["SomeResourcesRemain", `Some resources are remaining: ${contentText}`],
      ["ContentRemoved", "All content successfully removed"],
    ],
    [
      "NamespaceFinalizersRemaining",
      finalizers.size > 0 && ["SomeFinalizersRemain", `Some content in the namespace has finalizers remaining: ${finalizerText}`],
      ["ContentHasNoFinalizers", "All content-preserving finalizers finished"],
    ],
  ];
}

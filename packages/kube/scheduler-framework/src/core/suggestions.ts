// Suggests what a user could change to make a pod fit on a node, for each plugin that can reject it.
import { findUntolerated } from "@lenj/api/node-selection";
import type { Rejection } from "./framework.js";
import type { NodeInfo, PlacedPod } from "./node-snapshot.js";
import { amountOf } from "./pod-resources.js";

type Suggestion = (pod: PlacedPod, node: NodeInfo, rejection: Rejection) => string | undefined;

const suggestions: Readonly<Record<string, Suggestion>> = {
  NodeUnschedulable: (_, { name }) => `make ${name} schedulable: kubectl uncordon ${name}`,
  TaintToleration: ({ pod }, { name, taints }) => {
    const taint = findUntolerated(taints, pod.spec?.tolerations ?? [], ["NoSchedule", "NoExecute"]);
    if (taint === undefined) return undefined;
    const text = `${taint.key}${taint.value ? `=${taint.value}` : ""}:${taint.effect}`;
    return `tolerate the taint ${text} in the pod, or remove it: kubectl taint node ${name} ${taint.key}:${taint.effect}-`;
  },
  NodeAffinity: ({ pod }, { name, labels }) => {
    const missing = Object.entries(pod.spec?.nodeSelector ?? {}).filter(([key, value]) => labels[key] !== value);
    const pairs = missing.map(([key, value]) => `${key}=${value}`).join(" ");
    return missing.length === 0
      ? `relax the pod's node affinity so that it matches ${name}`
      : `label ${name}: kubectl label node ${name} ${pairs}, or remove that from the pod's nodeSelector`;
  },
  NodeName: (_, { name }) => `set the pod's spec.nodeName to ${name}, or remove it`,
  NodePorts: ({ hostPorts }, { name }) =>
    `use host ports other than ${hostPorts.map(({ port }) => port).join(", ")}: another pod uses them on ${name}`,
  NodeResourcesFit: (pod, node) => {
    const { name, allocatablePods, pods } = node;
    const asks = shortagesOf(pod, node).map(
      ({ resource, left, wanted }) => `${formatAmount(resource, left)} of ${resource} (it requests ${formatAmount(resource, wanted)})`,
    );
    const parts = [
      ...(pods.length >= allocatablePods ? [`delete a pod on ${name}: it has reached its limit of ${allocatablePods} pods`] : []),
      ...(asks.length === 0 ? [] : [`request at most ${asks.join(" and ")}, which ${name} has left`]),
    ];
    return parts.length === 0 ? undefined : parts.join("; and ");
  },
  InterPodAffinity: () => "relax the pod's affinity and anti-affinity rules, or those of other pods that select it",
  PodTopologySpread: () => "raise maxSkew of the pod's topologySpreadConstraints, or make them ScheduleAnyway",
  VolumeBinding: (_pod, _node, { reasons }) => `fix its volumes: ${reasons.join(", ")}`,
  VolumeRestrictions: (_pod, _node, { isPodWide, reasons }) => (isPodWide ? `fix its volumes: ${reasons.join(", ")}` : undefined),
};

/** Undefined: nothing is known that would help. */
export function suggestionFor(rejection: Rejection, pod: PlacedPod, node: NodeInfo): string | undefined {
  return suggestions[rejection.plugin]?.(pod, node, rejection);
}

/** The sum of the fractions of the pod's requests that the node cannot provide. */
export function shortfallOf(pod: PlacedPod, node: NodeInfo): number {
  return shortagesOf(pod, node).reduce((sum, { left, wanted }) => sum + 1 - left / wanted, 0);
}

interface Shortage {
  readonly resource: string;
  readonly left: number;
  readonly wanted: number;
}

function shortagesOf({ requests: { actual } }: PlacedPod, { allocatable, requested }: NodeInfo): Shortage[] {
  return ["cpu", "memory", "ephemeral-storage", ...actual.scalars.keys()]
    .map((resource) => ({
      resource,
      left: Math.max(0, amountOf(allocatable, resource) - amountOf(requested, resource)),
      wanted: amountOf(actual, resource),
    }))
    .filter(({ left, wanted }) => wanted > left);
}

function formatAmount(resource: string, amount: number): string {
  if (resource === "cpu") return `${amount}m`;
  return resource.includes("/") ? String(amount) : `${Math.floor(amount / 2 ** 20)}Mi`;
}

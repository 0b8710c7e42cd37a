// Which nodes their cluster can do without. Pure.
//
// S1. A node goes only when the scheduler finds another place for each of its pods, without those that go before it.
// S2. A pod that may not be evicted (pod-rules.ts), or whose PodDisruptionBudget allows no disruption, keeps its node.
import type { Random } from "@lenj/base";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import { createNodeInfo, type NodeInfo, type NodeSnapshot, placePod } from "@lenj/scheduler-framework";
import { loadOf, placeOn } from "./grow.js";
import { isCoveredBy, isStuckTerminating, mayEvict, mustMove } from "./pod-rules.js";

export const noScaleDown = "cluster-autoscaler.kubernetes.io/scale-down-disabled";
/** Below this utilization a node is worth emptying. */
const utilizationMax = 0.5;
const gpu = "nvidia.com/gpu";

export interface ObservedNodes {
  /** Without expendable pods. */
  readonly snapshot: NodeSnapshot;
  readonly candidates: readonly string[];
  /** Nodes that are being drained. Their pods need a place too. */
  readonly leaving: readonly string[];
  readonly budgets: readonly policyv1.PodDisruptionBudget[];
  readonly nowMs: number;
}

/** Which of the candidates nobody needs, the emptiest first; all of them may go together. */
export function findUnneeded({ snapshot, candidates, leaving, budgets, nowMs }: ObservedNodes, random: Random): string[] {
  let cluster = snapshot;
  const podsOf = (name: string): corev1.Pod[] =>
    (cluster.nodes.find((node) => node.name === name)?.pods ?? []).map(({ pod }) => pod).filter((pod) => mustMove(pod, nowMs));
  for (const name of leaving) {
    // The controller of a deleted pod has already replaced it.
    const staying = podsOf(name).filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
    const without = emptied(cluster, name, staying, random);
    if (without === undefined) return [];
    cluster = without;
  }
  const allowed = new Map(budgets.map((budget) => [budget, budget.status?.disruptionsAllowed ?? 0]));
  const unneeded: string[] = [];
  const underused = snapshot.nodes
    .filter(({ name, node }) => candidates.includes(name) && node.metadata?.annotations?.[noScaleDown] !== "true")
    .map((node) => ({ name: node.name, utilization: utilizationOf(node, nowMs) }))
    .filter(({ utilization }) => utilization < utilizationMax)
    .sort((a, b) => a.utilization - b.utilization);
  for (const { name } of underused) {
    const pods = podsOf(name);
    const covering = pods.map((pod) => budgets.filter((budget) => isCoveredBy(pod, budget)));
    if (covering.flat().some((budget) => (allowed.get(budget) ?? 0) < 1)) continue;
    if (!pods.every((pod, index) => mayEvict(pod, covering[index]?.length !== 0, nowMs))) continue;
    const without = emptied(cluster, name, pods, random);
    if (without === undefined) continue;
    for (const budget of covering.flat()) allowed.set(budget, (allowed.get(budget) ?? 0) - 1);
    cluster = without;
    unneeded.push(name);
  }
  return unneeded;
}

/** Of a node with GPUs, only they count. */
function utilizationOf({ node, pods }: NodeInfo, nowMs: number): number {
  const counted = createNodeInfo(
    node,
    pods.filter(({ pod }) => !isStuckTerminating(pod, nowMs)),
  );
  const gpus = counted.allocatable.scalars.get(gpu) ?? 0;
  return gpus > 0 ? (counted.requested.scalars.get(gpu) ?? 0) / gpus : loadOf(counted);
}

/** The cluster without the node, and with the pods elsewhere; undefined: one of them has no other place. */
function emptied(snapshot: NodeSnapshot, name: string, pods: readonly corev1.Pod[], random: Random): NodeSnapshot | undefined {
  let rest: NodeSnapshot | undefined = { ...snapshot, nodes: snapshot.nodes.filter((node) => node.name !== name) };
  for (const pod of pods) rest &&= placeOn(rest, placePod(asNew(pod)), random);
  return rest;
}

/** As its owner makes it again: without a node. */
function asNew(pod: corev1.Pod): corev1.Pod {
  const { nodeName: _, ...spec } = pod.spec ?? { containers: [] };
  return { ...pod, spec };
}

// Which nodes their cluster can do without. Pure.
//
// S1. A node goes only when the scheduler finds another place for each of its pods, without those that go before it.
// S2. Pods that nobody would make again, or that say so themselves, keep their node.
import type { Random } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { type NodeInfo, type NodeSnapshot, placePod } from "@lenj/scheduler-framework";
import { loadOf, placeOn } from "./grow.js";

export const safeToEvict = "cluster-autoscaler.kubernetes.io/safe-to-evict";
export const noScaleDown = "cluster-autoscaler.kubernetes.io/scale-down-disabled";
/** Below this load a node is worth emptying. */
const loadMax = 0.5;

/** Pods that have to go before the node can: neither its own, such as a DaemonSet's, nor finished ones. */
export const movablePods = (pods: readonly corev1.Pod[]): corev1.Pod[] =>
  pods.filter(({ metadata, status }) => {
    const isOwn =
      metadata?.annotations?.["kubernetes.io/config.mirror"] !== undefined ||
      metadata?.ownerReferences?.some(({ kind, controller }) => kind === "DaemonSet" && controller === true) === true;
    return !isOwn && status?.phase !== "Succeeded" && status?.phase !== "Failed";
  });

/** Which of the candidates nobody needs, the emptiest first; all of them may go together. */
export function findUnneeded(snapshot: NodeSnapshot, candidates: readonly string[], random: Random): string[] {
  let cluster = snapshot;
  const unneeded: string[] = [];
  const infos = candidates
    .flatMap((name) => snapshot.nodes.find((node) => node.name === name) ?? [])
    .filter(({ node }) => node.metadata?.annotations?.[noScaleDown] !== "true")
    .sort((a, b) => loadOf(a) - loadOf(b));
  for (const { name } of infos) {
    const node = cluster.nodes.find((candidate) => candidate.name === name) as NodeInfo;
    const without = loadOf(node) < loadMax ? emptied(cluster, node, random) : undefined;
    if (without === undefined) continue;
    cluster = without;
    unneeded.push(name);
  }
  return unneeded;
}

/** The cluster without the node, its pods elsewhere; undefined: one of them has no other place. */
function emptied(snapshot: NodeSnapshot, node: NodeInfo, random: Random): NodeSnapshot | undefined {
  let rest: NodeSnapshot = { ...snapshot, nodes: snapshot.nodes.filter(({ name }) => name !== node.name) };
  const movable = new Set(movablePods(node.pods.map(({ pod }) => pod)));
  for (const placed of node.pods) {
    const { pod } = placed;
    if (!movable.has(pod)) continue;
    const { annotations, ownerReferences = [] } = pod.metadata ?? {};
    const isFree = annotations?.[safeToEvict] === "true" || (annotations?.[safeToEvict] !== "false" && ownerReferences.length > 0);
    if (!isFree) return undefined;
    const next = placeOn(rest, placePod(asNew(pod)), random);
    if (next === undefined) return undefined;
    rest = next;
  }
  return rest;
}

/** As its owner makes it again: without a node. */
function asNew(pod: corev1.Pod): corev1.Pod {
  const { nodeName: _, ...spec } = pod.spec ?? { containers: [] };
  return { ...pod, spec };
}

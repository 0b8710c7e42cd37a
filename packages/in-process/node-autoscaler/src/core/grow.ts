// Which nodes would let waiting pods run: the scheduler itself is asked, with the new nodes beside those that are there. Pure.
//
// G1. A pod that fits on what is there or on its way makes nothing grow.
// G2. Of several groups the one counts whose next node takes most of the pods, then the one that leaves least unused.
import type { Random } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import {
  createNodeInfo,
  type NodeInfo,
  type NodeSnapshot,
  type PlacedPod,
  placePod,
  prepareFilters,
  rejectionBesideNominated,
  schedulePod,
} from "@lenj/scheduler-framework";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import { type NodeGroup, templateNode } from "./node-group.js";

export interface SizedGroup {
  readonly group: NodeGroup;
  /** With those on their way. */
  readonly size: number;
}

export interface Growth {
  /** A group for each new node, in order. */
  readonly nodes: readonly NodeGroup[];
  /** Pods that the new nodes are for. */
  readonly helped: readonly corev1.Pod[];
  /** Pods that no group can help, each with the reasons. */
  readonly hopeless: ReadonlyMap<corev1.Pod, string>;
}

export interface ObservedCluster {
  /** The important first. */
  readonly waiting: readonly corev1.Pod[];
  /** Nodes on their way are in it as they will be. */
  readonly snapshot: NodeSnapshot;
  readonly groups: readonly SizedGroup[];
  /** Pods that every new node gets which they tolerate: one of each DaemonSet. */
  readonly daemons: readonly corev1.Pod[];
}

/** More are added when these have come. */
const nodesAtOnceMax = 50;

export function planGrowth({ waiting, snapshot, groups, daemons }: ObservedCluster, random: Random): Growth {
  let cluster = snapshot;
  // G1.
  let left = waiting.map(placePod).filter((pod) => {
    const next = placeOn(cluster, pod, random);
    cluster = next ?? cluster;
    return next === undefined;
  });
  const sizes = new Map(groups.map(({ group, size }) => [group, size]));
  const nodes: NodeGroup[] = [];
  const helped: corev1.Pod[] = [];
  while (left.length > 0 && nodes.length < nodesAtOnceMax) {
    const offers = groups
      .filter(({ group }) => (sizes.get(group) ?? 0) < group.max)
      .map(({ group }) => ({ group, ...fill(newNode(group, `${group.name}-new-${nodes.length}`, daemons, cluster), left, cluster) }))
      .filter(({ taken }) => taken.length > 0)
      .sort((a, b) => b.taken.length - a.taken.length || a.unused - b.unused);
    const [best] = offers;
    if (best === undefined) break;
    nodes.push(best.group);
    sizes.set(best.group, (sizes.get(best.group) ?? 0) + 1);
    cluster = { ...cluster, nodes: [...cluster.nodes, best.node] };
    helped.push(...best.taken.map(({ pod }) => pod));
    left = left.filter((pod) => !best.taken.includes(pod));
  }
  const isCut = nodes.length >= nodesAtOnceMax;
  const fresh = groups.map(({ group }) => ({
    isFull: (sizes.get(group) ?? 0) >= group.max,
    node: newNode(group, `${group.name}-new`, daemons, cluster),
  }));
  return { nodes, helped, hopeless: new Map(isCut ? [] : left.map((pod) => [pod.pod, reasonsFor(pod, fresh, cluster, random)])) };
}

/** The cluster with the pod where the scheduler would put it; undefined: nowhere. */
export function placeOn(snapshot: NodeSnapshot, pod: PlacedPod, random: Random): NodeSnapshot | undefined {
  const decision = schedulePod(pod, snapshot, defaultPlugins, { random, startOffset: 0 });
  if (decision.outcome === "rejected") return undefined;
  const nodes = snapshot.nodes.map((node) => (node.name === decision.node ? createNodeInfo(node.node, [...node.pods, pod]) : node));
  return { ...snapshot, nodes };
}

const beside = (snapshot: NodeSnapshot, node: NodeInfo): NodeSnapshot => ({ ...snapshot, nodes: [...snapshot.nodes, node] });

/** Whether a new node takes the pod. */
const takes = (node: NodeInfo, pod: PlacedPod, snapshot: NodeSnapshot): boolean =>
  rejectionBesideNominated(prepareFilters(pod, beside(snapshot, node), defaultPlugins), node) === undefined;

function newNode(group: NodeGroup, name: string, daemons: readonly corev1.Pod[], snapshot: NodeSnapshot): NodeInfo {
  const empty = createNodeInfo(templateNode(group, name), []);
  const own = daemons.map(placePod).filter((pod) => takes(empty, pod, snapshot));
  return createNodeInfo(empty.node, own);
}

/** The pods that one more node would take, one after the other. */
function fill(
  fresh: NodeInfo,
  pods: readonly PlacedPod[],
  snapshot: NodeSnapshot,
): { readonly node: NodeInfo; readonly taken: readonly PlacedPod[]; readonly unused: number } {
  let node = fresh;
  const taken: PlacedPod[] = [];
  for (const pod of pods) {
    if (!takes(node, pod, snapshot)) continue;
    taken.push(pod);
    node = createNodeInfo(node.node, [...node.pods, pod]);
  }
  return { node, taken, unused: 1 - loadOf(node) };
}

/** The greater share of processors and memory that its pods ask for. */
export function loadOf({ allocatable, requested }: NodeInfo): number {
  const share = (used: number, all: number): number => (all === 0 ? 0 : used / all);
  return Math.max(share(requested.milliCPU, allocatable.milliCPU), share(requested.memoryBytes, allocatable.memoryBytes));
}

function reasonsFor(
  pod: PlacedPod,
  fresh: readonly { readonly node: NodeInfo; readonly isFull: boolean }[],
  snapshot: NodeSnapshot,
  random: Random,
): string {
  const reasons = fresh.flatMap(({ node, isFull }) => {
    const decision = schedulePod(pod, beside(snapshot, node), defaultPlugins, { random, startOffset: 0 });
    if (decision.outcome === "placed") return isFull ? ["max node group size reached"] : [];
    return decision.rejections.get(node.name)?.reasons ?? [];
  });
  const counted = [...new Set(reasons)].map((reason) => `${reasons.filter((other) => other === reason).length} ${reason}`);
  return counted.sort().join(", ");
}

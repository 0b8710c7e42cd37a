// Nodes with the pods on them, kept current change by change, so that a decision begins without counting anything again.
//
// NT1. A pod whose node is not known yet is kept for it.
// NT2. What was handed out by `nodes` does not change any more.
// Complexity: a pod placed or taken away costs what one node's list of pods costs; a snapshot after it, a copy of the list of nodes.

import type { corev1 } from "@lenj/proto/k8s";
import { createNodeInfo, type NodeChanges, type NodeInfo, type PlacedPod, placePod, withoutPod, withPod } from "../core/node-snapshot.js";
import { NodeStats } from "../core/node-stats.js";
import { familyOf, PodFamilies } from "../core/pod-families.js";
import { podRequests } from "../core/pod-resources.js";

interface Place {
  readonly node: string;
  readonly placed: PlacedPod;
}

const changesKept = 10_000;

export class NodeTable implements NodeChanges {
  readonly #places = new Map<string, Place>();
  readonly #infos = new Map<string, NodeInfo>();
  /** NT1. */
  readonly #strays = new Map<string, Set<PlacedPod>>();
  readonly families = new PodFamilies((name) => this.#infos.get(name)?.labels);
  #nodes: readonly NodeInfo[] = [];
  /** In `#nodes`. */
  #positions: ReadonlyMap<string, number> = new Map();
  readonly #changed = new Set<string>();
  /** The last ones; how many came before them. */
  #log: string[] = [];
  #forgotten = 0;
  #isComplete = true;
  #nodeStats: NodeStats | undefined = new NodeStats([]);

  /** All nodes, by name. */
  get nodes(): readonly NodeInfo[] {
    if (!this.#isComplete) {
      this.#nodes = [...this.#infos.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
      this.#positions = new Map(this.#nodes.map(({ name }, position) => [name, position]));
    } else if (this.#changed.size > 0) {
      const nodes = [...this.#nodes];
      for (const name of this.#changed) nodes[this.#positions.get(name) as number] = this.#infos.get(name) as NodeInfo;
      this.#nodes = nodes;
    }
    this.#isComplete = true;
    this.#changed.clear();
    return this.#nodes;
  }

  get count(): number {
    return this.#forgotten + this.#log.length;
  }

  since(count: number): readonly string[] | undefined {
    return count < this.#forgotten ? undefined : this.#log.slice(count - this.#forgotten);
  }

  get nodeStats(): NodeStats {
    this.#nodeStats ??= new NodeStats(this.nodes.map(({ node }) => node));
    return this.#nodeStats;
  }

  node(name: string): NodeInfo | undefined {
    return this.#infos.get(name);
  }

  putNode(node: corev1.Node): void {
    const name = node.metadata?.name ?? "";
    const known = this.#infos.get(name);
    const info = createNodeInfo(node, known?.pods ?? [...(this.#strays.get(name) ?? [])]);
    this.#strays.delete(name);
    this.#set(info);
    if (known === undefined) this.#isComplete = false;
    this.#nodeStats = undefined;
    this.families.forgetDomains();
  }

  removeNode(name: string): void {
    const known = this.#infos.get(name);
    if (known === undefined) return;
    this.#infos.delete(name);
    if (known.pods.length > 0) this.#strays.set(name, new Set(known.pods));
    this.#isComplete = false;
    this.#nodeStats = undefined;
    this.families.forgetDomains();
  }

  placedNode(key: string): string | undefined {
    return this.#places.get(key)?.node;
  }

  /** The pod is on the node, as it is now. `ready`: made of it already; it is the table's from here on. */
  place(key: string, node: string, pod: corev1.Pod, ready?: PlacedPod): void {
    const known = this.#places.get(key);
    if (known !== undefined && known.node === node && asksForTheSame(known.placed.pod, pod)) {
      if (isEquivalent(known.placed.pod, pod)) known.placed.pod = pod;
      else this.#relabel(key, known, pod);
      return;
    }
    this.remove(key);
    const placed = ready ?? placePod(pod);
    this.#places.set(key, { node, placed });
    const info = this.#infos.get(node);
    if (info !== undefined) this.#set(withPod(info, placed));
    else this.#strays.set(node, (this.#strays.get(node) ?? new Set()).add(placed));
    this.families.add(placed, node);
  }

  /** It takes what it took, and is another to its neighbours: every pod gets labels of its node's place when it is bound. */
  #relabel(key: string, { node, placed: before }: Place, pod: corev1.Pod): void {
    const placed = { ...before, pod, family: familyOf(pod) };
    this.#places.set(key, { node, placed });
    this.families.remove(before, node);
    this.families.add(placed, node);
    const info = this.#infos.get(node);
    if (info === undefined) {
      this.#strays.get(node)?.delete(before);
      this.#strays.get(node)?.add(placed);
      return;
    }
    this.#infos.set(node, { ...info, pods: info.pods.map((other) => (other === before ? placed : other)) });
    // Whoever follows the changes asks what the node has left.
    this.#changed.add(node);
  }

  /** Whether it was anywhere. */
  remove(key: string): boolean {
    const known = this.#places.get(key);
    if (known === undefined) return false;
    const { node, placed } = known;
    this.#places.delete(key);
    this.families.remove(placed, node);
    const info = this.#infos.get(node);
    if (info !== undefined) this.#set(withoutPod(info, placed));
    else {
      const strays = this.#strays.get(node);
      strays?.delete(placed);
      if (strays?.size === 0) this.#strays.delete(node);
    }
    return true;
  }

  #set(info: NodeInfo): void {
    this.#infos.set(info.name, info);
    this.#changed.add(info.name);
    this.#log.push(info.name);
    if (this.#log.length < 2 * changesKept) return;
    this.#log = this.#log.slice(changesKept);
    this.#forgotten += changesKept;
  }
}

/** Only a resize changes what a placed pod takes: first in its spec, and then in its status, with or without a condition in between. */
function asksForTheSame(a: corev1.Pod, b: corev1.Pod): boolean {
  const [before, now] = [podRequests(a).actual, podRequests(b).actual];
  return a.metadata?.generation === b.metadata?.generation && before.milliCPU === now.milliCPU && before.memoryBytes === now.memoryBytes;
}

/** To its neighbours, and to pods that may have it evicted. */
function isEquivalent({ metadata: a, status: before }: corev1.Pod, { metadata: b, status: now }: corev1.Pod): boolean {
  return (
    before?.startTime === now?.startTime &&
    a?.deletionTimestamp === b?.deletionTimestamp &&
    JSON.stringify(a?.labels) === JSON.stringify(b?.labels)
  );
}

// Nodes and placed pods as the scheduler knows them, with pods it has just placed counted before the api-server says so.
//
// C1. An assumed pod counts on its node until the watch shows it bound, or the binding failed.
// C2. Room made for a pod is kept for it from the moment it was nominated, also before the api-server says so.
import { type GroupVersionResource, type Informer, type InformerFactory, objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import type { ClusterEvent, EventSubject } from "../core/framework.js";
import { type NodeSnapshot, type PlacedPod, placePod } from "../core/node-snapshot.js";
import { podRequests } from "../core/pod-resources.js";
import { ownerSelectorOf, spreadOwners } from "../core/spread-owners.js";
import { hasCapacity } from "./capacity.js";
import { DeviceCache } from "./device-cache.js";
import { NodeTable } from "./node-table.js";
import { Nominations } from "./nominations.js";
import { VolumeCache } from "./volume-cache.js";

export interface ClusterCacheHandlers {
  onUnassignedPod(key: string, pod: corev1.Pod): void;
  onPodGone(key: string): void;
  onEvent(event: ClusterEvent, subject?: EventSubject): void;
}

export class ClusterCache {
  readonly #pods: Informer<corev1.Pod>;
  readonly #nodes: Informer<corev1.Node>;
  readonly #namespaces: Informer<corev1.Namespace>;
  readonly #services: Informer<corev1.Service>;
  readonly #budgets: Informer<policyv1.PodDisruptionBudget>;
  readonly #owners: ReadonlyMap<GroupVersionResource, Informer<corev1.ReplicationController>>;
  readonly volumes: VolumeCache;
  readonly devices: DeviceCache;
  readonly #nominated = new Nominations();
  readonly #table = new NodeTable();

  constructor(
    informers: InformerFactory,
    readonly schedulerNames: ReadonlySet<string>,
    readonly handlers: ClusterCacheHandlers,
  ) {
    this.#pods = informers.informer<corev1.Pod>(resources.pods);
    this.#nodes = informers.informer<corev1.Node>(resources.nodes);
    this.#namespaces = informers.informer<corev1.Namespace>(resources.namespaces);
    this.#services = informers.informer<corev1.Service>(resources.services);
    this.#budgets = informers.informer<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets);
    this.#owners = new Map(Object.values(spreadOwners).map((resource) => [resource, informers.informer(resource)]));
    this.volumes = new VolumeCache(informers, () => handlers.onEvent("Volume"));
    this.devices = new DeviceCache(informers, () => handlers.onEvent("ResourceClaim"));
    this.#nodes.addHandler({
      onAdd: (node) => this.#onNode(undefined, node),
      onUpdate: (before, node) => this.#onNode(before, node),
      onDelete: (node) => {
        this.#table.removeNode(node.metadata?.name ?? "");
        handlers.onEvent("NodeDelete");
      },
    });
    this.#pods.addHandler({
      onAdd: (pod) => this.#onPod(undefined, pod),
      onUpdate: (before, pod) => this.#onPod(before, pod),
      onDelete: (pod) => this.#onPodDeleted(pod),
    });
  }

  /** Devices are not waited for: an older api-server has none. */
  get #needed(): readonly Pick<Informer<corev1.Pod>, "whenSynced" | "hasSynced">[] {
    return [this.#pods, this.#nodes, this.#namespaces, this.#services, this.#budgets, ...this.#owners.values(), ...this.volumes.caches];
  }

  async whenSynced(signal: AbortSignal): Promise<void> {
    for (const cache of this.#needed) await cache.whenSynced(signal);
  }

  get hasSynced(): boolean {
    return this.#needed.every((cache) => cache.hasSynced);
  }

  budgets(): readonly policyv1.PodDisruptionBudget[] {
    return this.#budgets.lister.list();
  }

  nominate(pod: corev1.Pod, node: string): void {
    this.#nominated.put(objectName(pod), node, placePod(pod));
  }

  nominatedNode(key: string): string | undefined {
    return this.#nominated.nodeOf(key);
  }

  clearNomination(pod: corev1.Pod): void {
    this.#dropNomination(objectName(pod), pod);
  }

  /** Pods that wait for a node, less important than `priority`: their room may go to another. */
  dropNominations(node: string, priority: number): corev1.Pod[] {
    const dropped = this.#nominated.on(node).flatMap(({ pod }) => ((pod.spec?.priority ?? 0) < priority ? [pod] : []));
    for (const pod of dropped) this.#nominated.remove(objectName(pod));
    return dropped;
  }

  pod(key: string): corev1.Pod | undefined {
    return this.#pods.lister.getByKey(key);
  }

  pods(): readonly corev1.Pod[] {
    return this.#pods.lister.list();
  }

  hasNode(name: string): boolean {
    return this.#table.node(name) !== undefined;
  }

  podsOfNode(node: string): readonly corev1.Pod[] {
    return this.#table.node(node)?.pods.map((placed) => placed.pod) ?? [];
  }

  assume(placed: PlacedPod, node: string): void {
    const key = objectName(placed.pod);
    this.#table.place(key, node, placed.pod, placed);
    this.#dropNomination(key, placed.pod, node);
  }

  forget(pod: corev1.Pod): void {
    const key = objectName(pod);
    // The watch may have shown the binding before its answer came back as an error, or another pod of this name.
    const now = this.pod(key);
    if (now === undefined || (now.metadata?.uid === pod.metadata?.uid && !now.spec?.nodeName)) this.#table.remove(key);
  }

  snapshot(): NodeSnapshot {
    return {
      nodes: this.#table.nodes,
      families: this.#table.families,
      nodeStats: this.#table.nodeStats,
      changes: this.#table,
      nominated: this.#nominated.byNode(),
      namespaceLabels: (namespace) => this.#namespaces.lister.get(undefined, namespace)?.metadata?.labels,
      services: (namespace) => this.#services.lister.list(namespace),
      ownerSelector: (pod) => ownerSelectorOf(pod, (resource, namespace, name) => this.#owners.get(resource)?.lister.get(namespace, name)),
      devices: this.devices,
      volumes: this.volumes,
    };
  }

  #onNode(before: corev1.Node | undefined, node: corev1.Node): void {
    const events = nodeEvents(before, node);
    if (events.length === 0) return;
    this.#table.putNode(node);
    for (const event of events) this.handlers.onEvent(event, { node });
  }

  #onPod(before: corev1.Pod | undefined, pod: corev1.Pod): void {
    const key = objectName(pod);
    const nodeName = pod.spec?.nodeName;
    if (isPodFinished(pod)) {
      this.#onPodDeleted(pod);
      return;
    }
    const nominated = pod.status?.nominatedNodeName;
    if (nodeName || pod.metadata?.deletionTimestamp !== undefined) this.#dropNomination(key, pod, nodeName);
    // An assumed pod counts on its node already.
    else if (nominated && this.#table.placedNode(key) === undefined) this.nominate(pod, nominated);
    else if (before?.status?.nominatedNodeName) this.#dropNomination(key, pod);
    if (nodeName) {
      this.handlers.onPodGone(key);
      this.#table.place(key, nodeName, pod);
      if (!before?.spec?.nodeName || !sameLabels(before, pod)) this.handlers.onEvent("PodLabel", { pod });
      if (before?.spec?.nodeName && hasShrunk(before, pod)) this.#onCapacityFreed(pod, nodeName);
      return;
    }
    if (!this.schedulerNames.has(pod.spec?.schedulerName ?? "default-scheduler")) {
      this.handlers.onPodGone(key);
      return;
    }
    // A terminating pod stays where it is in the queue.
    if (before !== undefined && pod.metadata?.deletionTimestamp !== undefined) return;
    // Our own condition on the pod is no news about it.
    const hasNewClaims = before?.status?.resourceClaimStatuses?.length !== pod.status?.resourceClaimStatuses?.length;
    if (before === undefined || before.metadata?.generation !== pod.metadata?.generation || hasNewClaims || !sameLabels(before, pod))
      this.handlers.onUnassignedPod(key, pod);
  }

  #onPodDeleted(pod: corev1.Pod): void {
    const key = objectName(pod);
    const node = this.#table.placedNode(key);
    this.handlers.onPodGone(key);
    this.#dropNomination(key, pod);
    if (this.#table.remove(key)) this.#onCapacityFreed(pod, node);
  }

  /** Others may have it, unless the pod is on that node now. */
  #dropNomination(key: string, pod: corev1.Pod, place?: string): void {
    const node = this.#nominated.remove(key);
    if (node !== undefined && node !== place) this.#onCapacityFreed(pod, node);
  }

  #onCapacityFreed(pod: corev1.Pod, name = ""): void {
    const hasRoomFor = (other: corev1.Pod): boolean => {
      const node = this.#table.node(name);
      return node !== undefined && hasCapacity(node, this.#nominated.on(name), other);
    };
    this.handlers.onEvent("PodDelete", { pod, hasRoomFor });
  }
}

function hasShrunk(before: corev1.Pod, pod: corev1.Pod): boolean {
  const [old, now] = [podRequests(before).actual, podRequests(pod).actual];
  return now.milliCPU < old.milliCPU || now.memoryBytes < old.memoryBytes;
}

const sameLabels = (a: corev1.Pod, b: corev1.Pod): boolean => JSON.stringify(a.metadata?.labels) === JSON.stringify(b.metadata?.labels);

/** What a node's change means for waiting pods; a heartbeat means nothing. */
export function nodeEvents(before: corev1.Node | undefined, node: corev1.Node): ClusterEvent[] {
  if (before === undefined) return ["NodeAdd"];
  const differs = (read: (node: corev1.Node) => unknown): boolean => JSON.stringify(read(before)) !== JSON.stringify(read(node));
  return [
    ...(differs((candidate) => candidate.spec) ? (["NodeTaint"] as const) : []),
    ...(differs((candidate) => candidate.metadata?.labels) ? (["NodeLabel"] as const) : []),
    ...(differs((candidate) => candidate.status?.declaredFeatures) ? (["NodeFeatures"] as const) : []),
    ...(differs((candidate) => [candidate.status?.allocatable, candidate.status?.images]) ? (["NodeAllocatable"] as const) : []),
  ];
}

// Nodes and placed pods as the scheduler knows them, with pods it has just placed counted before the api-server says so.
//
// C1. An assumed pod counts on its node until the watch shows it bound, or the binding failed.
// C2. Room made for a pod is kept for it from the moment it was nominated, also before the api-server says so.

import { semanticEqual } from "@lenj/apimachinery";
import { type GroupVersionResource, type Informer, type InformerFactory, objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import { nodeEvents, podEvents, type RaiseEvent } from "../core/cluster-events.js";
import { type NodeSnapshot, type PlacedPod, placePod } from "../core/node-snapshot.js";
import { priorityOf } from "../core/preemption.js";
import { ownerSelectorOf, spreadOwners } from "../core/spread-owners.js";
import { hasCapacity } from "./capacity.js";
import { DeviceCache } from "./device-cache.js";
import { NodeTable } from "./node-table.js";
import { Nominations } from "./nominations.js";
import { VolumeCache } from "./volume-cache.js";

export interface ClusterCacheHandlers {
  onUnassignedPod(key: string, pod: corev1.Pod): void;
  onPodGone(key: string): void;
  readonly onEvent: RaiseEvent;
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
    this.volumes = new VolumeCache(informers, handlers.onEvent);
    this.devices = new DeviceCache(informers, handlers.onEvent);
    this.#nodes.addHandler({
      onAdd: (node) => this.#onNode(undefined, node),
      onUpdate: (before, node) => this.#onNode(before, node),
      onDelete: (node) => {
        this.#table.removeNode(node.metadata?.name ?? "");
        handlers.onEvent("NodeDelete", { before: node });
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
    const key = objectName(pod);
    const former = this.#nominated.nodeOf(key);
    this.#nominated.put(key, node, placePod(pod));
    if (former !== undefined && former !== node) this.#onCapacityFreed(pod, former, priorityOf(pod));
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
    for (const pod of dropped) this.clearNomination(pod);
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
    this.#nominated.remove(key);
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
    const events = before === undefined ? (["NodeAdd"] as const) : nodeEvents(before, node);
    const isNews =
      events.some((event) => event !== "Other") || !semanticEqual([before?.spec, before?.status?.images], [node.spec, node.status?.images]);
    if (isNews) this.#table.putNode(node);
    for (const event of events) this.handlers.onEvent(event, { before, after: node });
  }

  #onPod(before: corev1.Pod | undefined, pod: corev1.Pod): void {
    const key = objectName(pod);
    const nodeName = pod.spec?.nodeName;
    if (isPodFinished(pod)) {
      this.#onPodDeleted(pod);
      return;
    }
    if (before !== undefined && before.metadata?.uid !== pod.metadata?.uid) {
      this.#onPodDeleted(before);
      this.#onPod(undefined, pod);
      return;
    }
    const nominated = pod.status?.nominatedNodeName;
    // As upstream, it is no event when a pod goes to another node than the one that was kept for it.
    if (nodeName) this.#nominated.remove(key);
    else if (pod.metadata?.deletionTimestamp !== undefined) this.#dropNomination(key, pod);
    // An assumed pod counts on its node already.
    else if (nominated && this.#table.placedNode(key) === undefined) this.nominate(pod, nominated);
    else if (before?.status?.nominatedNodeName) this.#dropNomination(key, pod);
    if (nodeName) {
      this.handlers.onPodGone(key);
      this.#table.place(key, nodeName, pod);
      if (!before?.spec?.nodeName) this.handlers.onEvent("AssignedPodAdd", { after: pod });
      else for (const event of podEvents(before, pod)) this.handlers.onEvent(event, { before, after: pod });
      return;
    }
    if (!this.schedulerNames.has(pod.spec?.schedulerName ?? "default-scheduler")) {
      this.handlers.onPodGone(key);
      return;
    }
    // A terminating pod stays where it is in the queue.
    if (before !== undefined && pod.metadata?.deletionTimestamp !== undefined) return;
    if (before === undefined || hasNews(before, pod)) this.handlers.onUnassignedPod(key, pod);
  }

  #onPodDeleted(pod: corev1.Pod): void {
    const key = objectName(pod);
    const node = this.#table.placedNode(key);
    this.handlers.onPodGone(key);
    this.#dropNomination(key, pod);
    if (this.#table.remove(key)) this.#onCapacityFreed(pod, node);
  }

  #dropNomination(key: string, pod: corev1.Pod): void {
    const node = this.#nominated.remove(key);
    if (node !== undefined) this.#onCapacityFreed(pod, node, priorityOf(pod));
  }

  #onCapacityFreed(pod: corev1.Pod, name = "", priorityMax?: number): void {
    const hasRoomFor = (other: corev1.Pod): boolean => {
      const node = this.#table.node(name);
      return node !== undefined && hasCapacity(node, this.#nominated.on(name), other);
    };
    this.handlers.onEvent("PodDelete", { before: pod, hasRoomFor, priorityMax });
  }
}

/** Our own condition on a waiting pod is no news about it. */
const hasNews = (before: corev1.Pod, pod: corev1.Pod): boolean =>
  before.metadata?.generation !== pod.metadata?.generation ||
  !semanticEqual(before.metadata?.annotations, pod.metadata?.annotations) ||
  !podEvents(before, pod).includes("Other");

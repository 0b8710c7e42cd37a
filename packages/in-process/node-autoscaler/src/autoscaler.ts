// Groups of nodes that grow when pods cannot be placed and shrink when their nodes are not needed.
//
// Owns:  which nodes of its groups there are; the provider makes and ends them.
// Not:   where pods go: the scheduler decides, and is asked what it would do (core/).
// A1. Every node that was added and is not Ready yet counts as it will be, so that the same pod makes nothing grow twice.
// A2. A node that is to go is tainted first. That is all that a restarted autoscaler has to know to go on.
import { type Clock, delay, type Logger, Notifier, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, EventSink, type Informer, InformerFactory, objectName, referenceTo, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import { hasFakeNodeLabel, migrateNodeLabels } from "@lenj/fake-nodes/labels";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { createNodeInfo, type NodeSnapshot, priorityOf } from "@lenj/scheduler-framework";
import { ClusterCache } from "@lenj/scheduler-framework/cache";
import { type Growth, planGrowth } from "./core/grow.js";
import { groupLabel, type NodeGroup, templateNode } from "./core/node-group.js";
import { causesScaleUp, dependsOnTime, isExpendable, isUnschedulable } from "./core/pod-rules.js";
import { findUnneeded } from "./core/shrink.js";
import { isLeaving, NodeRemoval } from "./node-removal.js";

/** Makes nodes and ends them. */
export interface NodeProvider {
  /** Resolves when the node is on its way; it joins the cluster by itself. One that exists already goes on. */
  add(name: string, group: NodeGroup): Promise<void>;
  /** Resolves when nothing runs there any more. */
  remove(name: string): Promise<void>;
  /** Nodes that outlive the autoscaler, also those that have not joined the cluster yet. Absent: none do. */
  list?(): Promise<readonly { readonly name: string; readonly group: string }[]>;
}

export interface AutoscalerOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly provider: NodeProvider;
  readonly groups: readonly NodeGroup[];
  /** How long a node must not have been needed before it goes, unless its group says so. */
  readonly unneededMs: number;
}

/** Between two looks at least: pods come in numbers. */
const lookMsMin = 1_000;
/** While a node is being emptied, budgets are asked again. */
const drainLookMs = 5_000;
/** While a rule waits for time to pass. Upstream's --scan-interval. */
const scanMs = 10_000;

export class Autoscaler {
  readonly #options: AutoscalerOptions;
  readonly #informers: InformerFactory;
  readonly #cache: ClusterCache;
  readonly #pods: Informer<corev1.Pod>;
  readonly #nodes: Informer<corev1.Node>;
  readonly #daemonSets: Informer<appsv1.DaemonSet>;
  readonly #events: EventSink;
  readonly #removal: NodeRemoval;
  readonly #tasks = new TaskGroup();
  readonly #changes = new Notifier();
  /** Nodes that the provider runs, by name. */
  readonly #running = new Map<string, NodeGroup>();
  /** Nodes that do not run any more, until their Node objects are deleted. */
  readonly #stopped = new Set<string>();
  readonly #unneededSinceMs = new Map<string, number>();
  /** What pods were told last, so that it is said once. */
  readonly #told = new Map<string, string>();

  constructor(options: AutoscalerOptions) {
    this.#options = options;
    this.#informers = new InformerFactory(options);
    this.#pods = this.#informers.informer<corev1.Pod>(resources.pods);
    this.#nodes = this.#informers.informer<corev1.Node>(resources.nodes);
    this.#daemonSets = this.#informers.informer<appsv1.DaemonSet>(resources.daemonSets);
    const onChange = (): void => this.#changes.notify();
    for (const informer of [this.#nodes, this.#informers.informer(resources.podDisruptionBudgets)])
      informer.addHandler({ onAdd: onChange, onUpdate: onChange, onDelete: onChange });
    this.#pods.addHandler({
      onAdd: onChange,
      onUpdate: (before, pod) => {
        if (relevantStateOf(before) !== relevantStateOf(pod)) onChange();
      },
      onDelete: onChange,
    });
    const ignore = (): void => {};
    this.#cache = new ClusterCache(this.#informers, new Set(), { onUnassignedPod: ignore, onPodGone: ignore, onEvent: ignore });
    this.#events = new EventSink(options);
    this.#removal = new NodeRemoval({ ...options, recorder: this.#events.recorder("cluster-autoscaler") });
  }

  get failed(): Promise<Error> {
    return Promise.race([this.#tasks.failed, this.#informers.failed]);
  }

  start(): void {
    this.#informers.start();
    this.#tasks.run("autoscaler", (signal) => this.#run(signal));
  }

  /** Its nodes stay as they are. */
  async close(): Promise<void> {
    await this.#tasks.close();
    await this.#informers.close();
    await this.#events.close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    await this.#informers.waitForSync(signal);
    await this.#resume();
    for (let nextInMs: number | undefined = 0; ; await this.#changes.wait(clock, nextInMs, signal)) {
      await delay(clock, lookMsMin, signal);
      try {
        await this.#look(signal);
        nextInMs = this.#nextInMs();
      } catch (error) {
        signal.throwIfAborted();
        logger.warn("Scaling failed", { error: (error as Error).message });
        nextInMs = drainLookMs;
      }
    }
  }

  /** When something is due although nothing changes. */
  #nextInMs(): number | undefined {
    if (this.#ownNodes().some(isLeaving)) return drainLookMs;
    const firstMs = Math.min(...[...this.#unneededSinceMs].map(([name, sinceMs]) => sinceMs + this.#idleMsOf(name)));
    const { clock } = this.#options;
    const isOwn = ({ spec }: corev1.Pod): boolean => !spec?.nodeName || this.#running.has(spec.nodeName);
    const isTimed = this.#pods.lister.list().some((pod) => isOwn(pod) && dependsOnTime(pod, clock.wallMs()));
    const dueMs = Math.min(firstMs - clock.monotonicMs(), isTimed ? scanMs : Number.POSITIVE_INFINITY);
    return Number.isFinite(dueMs) ? Math.max(dueMs, drainLookMs) : undefined;
  }

  #idleMsOf(name: string): number {
    return this.#running.get(name)?.idleMs ?? this.#options.unneededMs;
  }

  /** Nodes of an earlier start go on; those of groups that are no more, or are smaller or of the other kind now, go. */
  async #resume(): Promise<void> {
    const { groups, provider } = this.#options;
    for (const node of (await provider.list?.()) ?? []) {
      const group = groups.find(({ name }) => name === node.group);
      if (group !== undefined) this.#running.set(node.name, group);
    }
    for (const node of this.#nodes.lister.list()) {
      const { name = "", labels = {} } = node.metadata ?? {};
      if (labels[groupLabel] === undefined || this.#running.has(name)) continue;
      const isReal = !hasFakeNodeLabel(migrateNodeLabels(labels));
      const group = groups.find((one) => one.name === labels[groupLabel] && (one.isReal === true) === isReal);
      if (group !== undefined && this.#sizeOf(group) < group.max) await this.#add(group, name);
      else this.#stopped.add(name);
    }
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { clock, groups, random } = this.#options;
    await this.#deleteStopped(signal);
    for (const node of this.#ownNodes().filter(isLeaving)) {
      if (!(await this.#removal.goOn(node, this.#cache.podsOfNode(node.metadata?.name ?? ""), signal))) continue;
      await this.#remove(node.metadata?.name ?? "", signal);
    }
    for (const group of groups) while (this.#sizeOf(group) < group.min) await this.#add(group, this.#freeName(group));
    const snapshot = this.#observed();
    const waiting = this.#pods.lister.list().filter((pod) => causesScaleUp(pod, clock.wallMs()));
    if (waiting.length > 0) {
      const daemons = this.#daemonSets.lister.list().map(podOf);
      const sized = groups.map((group) => ({ group, size: this.#sizeOf(group) }));
      const important = [...waiting].sort((a, b) => priorityOf(b) - priorityOf(a));
      const growth = planGrowth({ waiting: important, snapshot: this.#expected(snapshot), groups: sized, daemons }, random);
      this.#tell(growth);
      for (const group of growth.nodes) await this.#add(group, this.#freeName(group));
      if (growth.nodes.length > 0) return;
    }
    await this.#shrink(snapshot, signal);
  }

  async #shrink(snapshot: NodeSnapshot, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.#options;
    const ready = this.#ownNodes().filter((node) => isReady(node) && !isLeaving(node));
    const nowMs = clock.monotonicMs();
    const nameOf = ({ metadata }: corev1.Node): string => metadata?.name ?? "";
    const names = { candidates: ready.map(nameOf), leaving: this.#ownNodes().filter(isLeaving).map(nameOf) };
    const unneeded = findUnneeded({ snapshot, ...names, budgets: this.#cache.budgets(), nowMs: clock.wallMs() }, random);
    for (const name of this.#unneededSinceMs.keys()) if (!unneeded.includes(name)) this.#unneededSinceMs.delete(name);
    for (const name of unneeded) {
      if (!this.#unneededSinceMs.has(name)) this.#unneededSinceMs.set(name, nowMs);
      const group = this.#running.get(name);
      const node = this.#nodes.lister.get(undefined, name);
      if (nowMs - (this.#unneededSinceMs.get(name) ?? nowMs) < this.#idleMsOf(name) || group === undefined || node === undefined) continue;
      const leaving = this.#ownNodes().filter(
        (other) => isLeaving(other) && this.#running.get(other.metadata?.name ?? "") === group,
      ).length;
      if (this.#sizeOf(group) - leaving <= group.min) continue;
      await this.#removal.begin(node, signal);
      this.#unneededSinceMs.delete(name);
      // The next one when the cache shows this one, and its pods have found their places.
      return;
    }
  }

  /** Expendable pods are left out, and nominated pods count on their nodes. */
  #observed(): NodeSnapshot {
    // What was counted of the nodes as they are does not hold for others.
    const { families: _, nodeStats: __, changes: ___, nominated, ...snapshot } = this.#cache.snapshot();
    const nodes = snapshot.nodes.map((info) => {
      const pods = [...info.pods, ...(nominated?.get(info.name) ?? [])].filter(({ pod }) => !isExpendable(pod));
      // The scheduler's cache skips updates that scheduling does not depend on, such as annotations.
      const node = this.#nodes.lister.get(undefined, info.name) ?? info.node;
      return pods.length === info.pods.length && !nominated?.has(info.name) ? { ...info, node } : createNodeInfo(node, pods);
    });
    return { ...snapshot, nodes };
  }

  /** A1. */
  #expected(snapshot: NodeSnapshot): NodeSnapshot {
    const coming = [...this.#running].filter(([name]) => {
      const node = this.#nodes.lister.get(undefined, name);
      return node === undefined || (!isReady(node) && !isLeaving(node));
    });
    const names = new Set(coming.map(([name]) => name));
    return {
      ...snapshot,
      nodes: [
        ...snapshot.nodes.filter(({ name }) => !names.has(name)),
        ...coming.map(([name, group]) =>
          createNodeInfo(templateNode(group, name), snapshot.nodes.find((node) => node.name === name)?.pods ?? []),
        ),
      ],
    };
  }

  #tell({ nodes, helped, hopeless }: Growth): void {
    const recorder = this.#events.recorder("cluster-autoscaler");
    const say = (pod: corev1.Pod, reason: string, message: string): void => {
      if (this.#told.get(objectName(pod)) === message) return;
      this.#told.set(objectName(pod), message);
      recorder.event(referenceTo(pod, { apiVersion: "v1", kind: "Pod" }), "Normal", reason, message);
    };
    const changes = [...new Set(nodes)].map((group) => {
      const size = this.#sizeOf(group);
      return `{${group.name} ${size}->${size + nodes.filter((other) => other === group).length} (max: ${group.max})}`;
    });
    for (const pod of helped) say(pod, "TriggeredScaleUp", `pod triggered scale-up: [${changes.join(" ")}]`);
    for (const [pod, reasons] of hopeless) say(pod, "NotTriggerScaleUp", `pod didn't trigger scale-up: ${reasons}`);
    const known = new Set(this.#pods.lister.list().map(objectName));
    for (const name of this.#told.keys()) if (!known.has(name)) this.#told.delete(name);
  }

  #ownNodes(): corev1.Node[] {
    return this.#nodes.lister.list().filter(({ metadata }) => this.#running.has(metadata?.name ?? ""));
  }

  #sizeOf(group: NodeGroup): number {
    return [...this.#running.values()].filter((other) => other === group).length;
  }

  #freeName(group: NodeGroup): string {
    for (let n = 1; ; n++) {
      const name = `${group.name}-${n}`;
      if (!this.#running.has(name) && this.#nodes.lister.get(undefined, name) === undefined) return name;
    }
  }

  async #add(group: NodeGroup, name: string): Promise<void> {
    this.#options.logger.info("Adding node", { group: group.name, node: name });
    this.#running.set(name, group);
    try {
      await this.#options.provider.add(name, group);
    } catch (error) {
      this.#running.delete(name);
      throw error;
    }
  }

  async #remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#options.provider.remove(name);
    this.#running.delete(name);
    this.#stopped.add(name);
    await this.#deleteStopped(signal);
  }

  async #deleteStopped(signal: AbortSignal): Promise<void> {
    for (const name of this.#stopped) {
      await this.#removal.forget(name, signal);
      this.#stopped.delete(name);
      this.#options.logger.info("Removed node", { node: name });
    }
  }
}

const isReady = ({ status, spec }: corev1.Node): boolean =>
  status?.conditions?.some((condition) => condition.type === "Ready" && condition.status === "True") === true &&
  spec?.taints?.some(({ key }) => key === "node.kubernetes.io/not-ready") !== true;

/** What the rules read of a pod, as far as it can change. */
const relevantStateOf = (pod: corev1.Pod): string =>
  JSON.stringify([
    isUnschedulable(pod),
    isPodFinished(pod),
    pod.spec?.nodeName,
    pod.spec?.containers?.map(({ resources }) => resources?.requests),
    pod.status?.nominatedNodeName,
    pod.metadata?.annotations,
    pod.metadata?.labels,
    pod.metadata?.ownerReferences,
    pod.metadata?.deletionTimestamp,
  ]);

/** As the DaemonSet controller would make it. */
function podOf({ metadata, spec }: appsv1.DaemonSet): corev1.Pod {
  const { template } = spec ?? {};
  const tolerations = [...(template?.spec?.tolerations ?? []), { key: "node.kubernetes.io/unschedulable", operator: "Exists" as const }];
  return {
    metadata: {
      ...template?.metadata,
      name: `${metadata?.name ?? ""}-new`,
      ...(metadata?.namespace !== undefined && { namespace: metadata.namespace }),
    },
    spec: { containers: [], ...template?.spec, tolerations },
  };
}

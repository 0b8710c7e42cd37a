// The cluster view of all fake nodes in a process, with one shared watch per resource.
import { getOrInsert, unlessAborted } from "@lenj/base";
import { InformerFactory, type InformerHandler, type KubeObject, resources } from "@lenj/client";
import { type ClusterView, type ClusterViewPorts, type Watched, watched } from "@lenj/kubelet";
import type { corev1, nodev1 } from "@lenj/proto/k8s";
import { GeneratedSecrets } from "./generated-secrets.js";
import { hasFakeNodeLabel } from "./labels.js";

/** The objects that belong to one node. */
interface Share<T extends KubeObject> {
  readonly objects: Map<string, T>;
  readonly handlers: Set<InformerHandler<T>>;
}

const keyOf = ({ metadata }: KubeObject): string => `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;

export class NodeWatch {
  readonly generatedSecrets = new GeneratedSecrets();
  readonly #informers: InformerFactory;
  readonly #pods = new Map<string, Share<corev1.Pod>>();
  readonly #nodes = new Map<string, Share<corev1.Node>>();
  readonly #realNodes = new Set<string>();
  readonly #services: Watched<corev1.Service>;
  readonly #runtimeClasses: Watched<nodev1.RuntimeClass>;
  readonly #synced: Promise<void>;
  readonly #stop = new AbortController();

  constructor(ports: ClusterViewPorts) {
    const informers = new InformerFactory(ports);
    this.#informers = informers;
    const pods = informers.informer<corev1.Pod>(resources.pods);
    const nodes = informers.informer<corev1.Node>(resources.nodes);
    const services = informers.informer<corev1.Service>(resources.services);
    pods.addHandler(divide(this.#pods, (pod) => pod.spec?.nodeName));
    pods.addHandler({ onAdd: (pod) => this.generatedSecrets.onPod(pod), onUpdate: (_, pod) => this.generatedSecrets.onPod(pod) });
    nodes.addHandler(divide(this.#nodes, (node) => node.metadata?.name));
    const classify = (node: corev1.Node): void => {
      if (hasFakeNodeLabel(node.metadata?.labels)) this.#realNodes.delete(keyOf(node));
      else this.#realNodes.add(keyOf(node));
    };
    nodes.addHandler({ onAdd: classify, onUpdate: (_, node) => classify(node), onDelete: (node) => this.#realNodes.delete(keyOf(node)) });
    this.#services = watched(services);
    this.#runtimeClasses = watched(informers.informer<nodev1.RuntimeClass>(resources.runtimeClasses));
    informers.start();
    this.#synced = (async () => {
      for (const informer of [pods, nodes, services]) await informer.whenSynced(this.#stop.signal);
    })();
    this.#synced.catch(() => {
      // Closed before the first sync. Callers of whenSynced get the rejection.
    });
  }

  /** Resolves when pods, nodes and services are known; rejects with the signal's reason when aborted first. */
  whenSynced(signal: AbortSignal): Promise<void> {
    return unlessAborted(this.#synced, signal);
  }

  /** Whether the cluster has a node that really runs pods. */
  get hasRealNodes(): boolean {
    return this.#realNodes.size > 0;
  }

  /** For one node; closing it ends nothing. */
  viewOf(nodeName: string): ClusterView {
    return {
      pods: watchedShare(shareOf(this.#pods, nodeName)),
      nodes: watchedShare(shareOf(this.#nodes, nodeName)),
      services: this.#services,
      runtimeClasses: this.#runtimeClasses,
      whenSynced: (signal) => this.whenSynced(signal),
      failed: this.#informers.failed,
      close: () => Promise.resolve(),
    };
  }

  close(): Promise<void> {
    this.#stop.abort(new Error("Node watch closed"));
    return this.#informers.close();
  }
}

function shareOf<T extends KubeObject>(shares: Map<string, Share<T>>, nodeName: string): Share<T> {
  return getOrInsert(shares, nodeName, () => ({ objects: new Map<string, T>(), handlers: new Set<InformerHandler<T>>() }));
}

/** Routes each object to its node's share. Objects without a node, such as unscheduled pods, are dropped. */
function divide<T extends KubeObject>(shares: Map<string, Share<T>>, ownerOf: (object: T) => string | undefined): InformerHandler<T> {
  const put = (object: T, isInInitialList = false): void => {
    const owner = ownerOf(object);
    if (owner === undefined || owner === "") return;
    const { objects, handlers } = shareOf(shares, owner);
    const before = objects.get(keyOf(object));
    objects.set(keyOf(object), object);
    for (const handler of [...handlers]) {
      if (before === undefined) handler.onAdd?.(object, isInInitialList);
      else handler.onUpdate?.(before, object);
    }
  };
  return {
    onAdd: put,
    onUpdate: (_, object) => put(object),
    onDelete: (object) => {
      const share = shares.get(ownerOf(object) ?? "");
      if (share?.objects.delete(keyOf(object)) !== true) return;
      for (const handler of [...share.handlers]) handler.onDelete?.(object);
    },
  };
}

function watchedShare<T extends KubeObject>({ objects, handlers }: Share<T>): Watched<T> {
  return {
    addHandler: (handler) => {
      for (const object of objects.values()) handler.onAdd?.(object, true);
      handlers.add(handler);
      return () => void handlers.delete(handler);
    },
    get: (namespace, name) => objects.get(`${namespace ?? ""}/${name}`),
    list: () => [...objects.values()],
  };
}

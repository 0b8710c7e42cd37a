// What a node sees of the cluster by watching: the pods bound to it, itself, services and runtime classes.
import type { Clock, Logger, Random } from "@lenj/base";
import { type ApiClient, type Informer, InformerFactory, type InformerHandler, type KubeObject, resources } from "@lenj/client";
import type { corev1, nodev1 } from "@lenj/proto/k8s";

export interface Watched<T extends KubeObject> {
  /** Calls the handler for every known object before it returns. The returned function removes the handler. */
  addHandler(handler: InformerHandler<T>): () => void;
  get(namespace: string | undefined, name: string): T | undefined;
  list(): readonly T[];
}

export interface ClusterView {
  /** Those bound to the node. */
  readonly pods: Watched<corev1.Pod>;
  /** The node itself, or nothing. */
  readonly nodes: Watched<corev1.Node>;
  readonly services: Pick<Watched<corev1.Service>, "list">;
  readonly runtimeClasses: Pick<Watched<nodev1.RuntimeClass>, "get">;
  /** Resolves when the pods, the node and the services are known; rejects with the signal's reason. */
  whenSynced(signal: AbortSignal): Promise<void>;
  /** Resolves when watching ended by a bug. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

export interface ClusterViewPorts {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Watches for one node alone, and begins at once. */
export function watchCluster(nodeName: string, ports: ClusterViewPorts): ClusterView {
  const informers = new InformerFactory(ports);
  const pods = informers.informer<corev1.Pod>(resources.pods, { fieldSelector: `spec.nodeName=${nodeName}` });
  const nodes = informers.informer<corev1.Node>(resources.nodes, { fieldSelector: `metadata.name=${nodeName}` });
  const services = informers.informer<corev1.Service>(resources.services);
  const runtimeClasses = informers.informer<nodev1.RuntimeClass>(resources.runtimeClasses);
  informers.start();
  return {
    pods: watched(pods),
    nodes: watched(nodes),
    services: watched(services),
    runtimeClasses: watched(runtimeClasses),
    // Services, too: the first containers are to find their service variables.
    whenSynced: async (signal) => {
      for (const informer of [pods, nodes, services]) await informer.whenSynced(signal);
    },
    failed: informers.failed,
    close: () => informers.close(),
  };
}

export function watched<T extends KubeObject>(informer: Informer<T>): Watched<T> {
  return {
    addHandler: (handler) => informer.addHandler(handler),
    get: (namespace, name) => informer.lister.get(namespace, name),
    list: () => informer.lister.list(),
  };
}

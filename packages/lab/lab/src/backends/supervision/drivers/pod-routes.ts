// Keeps the lab's routes to pods current. A node whose Node object is deleted registers again, and gets another pod CIDR.
//
// Pods are watched only once a CNI plugin may choose their addresses. Without a proxy of its own, the lab reaches Services through a node.

import { type Clock, defined, delay, equalJSON, type Logger, Notifier, SystemRandom, TaskGroup } from "@lenj/base";
import { type ApiClient, type Informer, InformerFactory, type InformerHandler, type KubeObject, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { WatchEntrances } from "../../../shared-network/drivers/entrances.js";
import { findSecondNetwork } from "../../../status/pod-network.js";
import type { PodRoutes } from "../../../topology/spec.js";
import { planPodRoutes } from "../pod-routes.js";
import type { LabSupervisor } from "./lab-supervisor.js";

const retryMs = 1_000;

function keepAddresses({ metadata = {}, spec, status }: corev1.Pod): corev1.Pod {
  const { name, namespace, uid, resourceVersion, deletionTimestamp } = metadata;
  return {
    metadata: defined({ name, namespace, uid, resourceVersion, deletionTimestamp }),
    spec: { containers: [], ...defined({ nodeName: spec?.nodeName }) },
    status: defined({ phase: status?.phase, podIPs: status?.podIPs }),
  };
}

/** Returns a function that stops it. */
export function keepPodRoutes(
  supervisor: LabSupervisor,
  watchEntrances: WatchEntrances,
  client: ApiClient,
  clock: Clock,
  logger: Logger,
): () => Promise<void> {
  const informers = new InformerFactory({ client, clock, random: new SystemRandom() });
  const [changes, tasks] = [new Notifier(), new TaskGroup()];
  const handlerFor = <T extends KubeObject>(relevant: (object: T) => unknown): InformerHandler<T> => ({
    onAdd: () => changes.notify(),
    onUpdate: (before, after) => void (equalJSON(relevant(before), relevant(after)) || changes.notify()),
    onDelete: () => changes.notify(),
  });
  const nodes = informers.informer<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/fake!=true" });
  nodes.addHandler(handlerFor((node) => [node.spec?.podCIDRs ?? [], findSecondNetwork(node) ?? ""]));
  let pods: Informer<corev1.Pod> | undefined;
  let entrances: PodRoutes = new Map();
  const onEntrances = (routes: PodRoutes): void => {
    entrances = routes;
    changes.notify();
  };
  if (supervisor.config.lacksServiceProxy) tasks.run("entrances", (signal) => watchEntrances(onEntrances, signal));
  const sync = async (): Promise<void> => {
    if (pods === undefined && (supervisor.config.lacksPodNetwork || nodes.lister.list().some(findSecondNetwork))) {
      pods = informers.informer<corev1.Pod>(resources.pods, { transform: keepAddresses });
      pods.addHandler(handlerFor(({ metadata, status }) => [metadata?.deletionTimestamp ?? "", status ?? {}]));
      informers.start();
    }
    const ofPods = planPodRoutes(supervisor.hosts, nodes.lister.list(), pods?.lister.list() ?? []);
    await supervisor.setPodRoutes(new Map([...ofPods, ...entrances]));
  };
  informers.start();
  tasks.run("pod routes", async (signal) => {
    await nodes.whenSynced(signal);
    while (!signal.aborted) {
      await sync().catch(async (error: unknown) => {
        logger.warn("Cannot route to pods", { error });
        changes.notify();
        await delay(clock, retryMs, signal);
      });
      await changes.wait(clock, undefined, signal);
    }
  });
  return () => tasks.close().then(() => informers.close());
}

// Keeps the lab's routes to pods current. A node whose Node object is deleted registers again, and gets another pod CIDR.
import { type Clock, type Logger, SystemRandom } from "@lenj/base";
import { type ApiClient, InformerFactory, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { nodesOf } from "../../../topology/nodes.js";
import type { LabSupervisor } from "./lab-supervisor.js";

/** Returns a function that stops it. */
export function keepPodRoutes(supervisor: LabSupervisor, client: ApiClient, clock: Clock, logger: Logger): () => Promise<void> {
  const informers = new InformerFactory({ client, clock, random: new SystemRandom() });
  const route = ({ metadata, spec }: corev1.Node): void => {
    const node = nodesOf(supervisor.config).find(({ name }) => name === metadata?.name);
    if (node === undefined) return;
    supervisor.routePods(spec?.podCIDRs ?? [], node.address).catch((error: unknown) => {
      logger.warn("Cannot route to the pods of a node", { node: node.name, error });
    });
  };
  informers.informer<corev1.Node>(resources.nodes, { labelSelector: "lenj.dev/fake!=true" }).addHandler({
    onAdd: (node, isInInitialList) => {
      if (!isInInitialList) route(node);
    },
    onUpdate: (before, node) => {
      if (before.spec?.podCIDR !== node.spec?.podCIDR) route(node);
    },
  });
  informers.start();
  return () => informers.close();
}

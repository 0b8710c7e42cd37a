// Gives nodes what an installer would: a kubelet may not give its own node a role.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabConfig } from "../../topology/config.js";
import { controlPlaneRole } from "../../topology/kind-cluster.js";
import { controlPlaneNodesOf, nodesOf } from "../../topology/nodes.js";

/** The nodes must have registered. Those of a kind cluster are marked once, so a label that the user removes stays removed. */
export async function markNodes(client: ApiClient, config: LabConfig, signal: AbortSignal): Promise<void> {
  const { kind, hasSystemPods } = config;
  if (hasSystemPods !== true && kind === undefined) return;
  const controlPlane = controlPlaneNodesOf(config).map(({ name }) => name);
  const own = nodesOf(config).map(({ name }) => name);
  const { items } = await client.list<corev1.Node>(resources.nodes, { signal });
  const marks = items.map(async ({ metadata: { name = "" } = {}, spec }) => {
    if (kind === undefined ? !controlPlane.includes(name) : !own.includes(name) || spec?.providerID) return;
    const isExcluded = kind !== undefined && config.nodes > 1;
    const labels = { [controlPlaneRole]: "", ...(isExcluded && { "node.kubernetes.io/exclude-from-external-load-balancers": "" }) };
    const body = {
      ...(controlPlane.includes(name) && { metadata: { labels } }),
      ...(kind !== undefined && { spec: { providerID: `kind://lenj/${kind.name}/${name}` } }),
    };
    await client.patch(resources.nodes, { name }, { type: "merge", body }, { signal });
  });
  await Promise.all(marks);
}

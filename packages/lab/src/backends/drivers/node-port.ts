import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";

/** The cluster IP and port behind a TCP node port. A gateway is not a node, so its proxy opens no node ports. */
export async function resolveNodePort(client: ApiClient, nodePort: number): Promise<{ address: string; port: number }> {
  const { items } = await client.list<corev1.Service>(resources.services, { signal: AbortSignal.timeout(5_000) });
  for (const { spec } of items) {
    const found = spec?.ports?.find((port) => port.nodePort === nodePort && port.protocol === "TCP");
    if (found !== undefined && spec?.clusterIP !== undefined) return { address: spec.clusterIP, port: found.port };
  }
  throw new Error(`No Service has the node port ${nodePort}`);
}

// Where a published port leads now: the Service may be made, and made anew, at any time.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { PublishedTarget } from "../../../../topology/published-port.js";
import type { RelayTarget } from "./relay.js";

/** Throws where there is no such Service; the connection then ends without an answer. */
export async function publishedAddress(client: ApiClient, target: PublishedTarget): Promise<RelayTarget> {
  if ("nodePort" in target) return await resolveNodePort(client, target.nodePort);
  const { namespace, service } = target;
  const { spec } = await client.get<corev1.Service>(
    resources.services,
    { namespace, name: service },
    { signal: AbortSignal.timeout(5_000) },
  );
  const port = target.port ?? spec?.ports?.[0]?.port;
  if (spec?.clusterIP === undefined || spec.clusterIP === "None" || port === undefined)
    throw new Error(`Service ${namespace}/${service} has no cluster IP`);
  return { address: spec.clusterIP, port };
}

/** The cluster IP and port behind a TCP node port. A gateway is not a node, so its proxy opens no node ports. */
async function resolveNodePort(client: ApiClient, nodePort: number): Promise<RelayTarget> {
  const { items } = await client.list<corev1.Service>(resources.services, { signal: AbortSignal.timeout(5_000) });
  for (const { spec } of items) {
    const found = spec?.ports?.find((port) => port.nodePort === nodePort && port.protocol === "TCP");
    if (found !== undefined && spec?.clusterIP !== undefined) return { address: spec.clusterIP, port: found.port };
  }
  throw new Error(`No Service has the node port ${nodePort}`);
}

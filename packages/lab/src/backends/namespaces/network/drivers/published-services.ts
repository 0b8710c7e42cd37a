// Where a published port leads now: the Service may be made, and made anew, at any time.
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../../../../topology/addresses.js";
import type { PublishedTarget } from "../../../../topology/published-port.js";
import type { RelayTarget } from "./relay.js";

/** Throws where there is no such Service; the connection then ends without an answer. */
export async function publishedAddress(client: ApiClient, target: PublishedTarget): Promise<RelayTarget> {
  // The gateway has every node port, as a node has.
  if ("nodePort" in target) return { address: addressPlan.address, port: target.nodePort };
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

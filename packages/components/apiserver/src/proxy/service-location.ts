// Where a service answers: one of its ready endpoints.
//
// L1. Clients are led to pods of the service's namespace alone: whoever may write endpoints must not reach other hosts through this server.
// Source: pkg/registry/core/service/storage ResourceLocation; for extension servers and webhooks pkg/util/proxy.
import { newNotFound, newServiceUnavailable } from "@lenj/apimachinery";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";

/** `port` is a name or number of the service; "" for its only port, or the one without a name. Throws StatusError. */
export function endpointOfService(reader: ObjectReader, namespace: string, name: string, port: string): { host: string; port: number } {
  const service = reader.get<corev1.Service>({ group: "", resource: "services" }, namespace, name);
  if (service === undefined) throw newNotFound({ group: "", resource: "service" }, name);
  const { type, externalName } = service.spec ?? {};
  if (type === "ExternalName" && externalName) return { host: externalName, port: Number(port || 443) };
  return readyEndpoint(reader, service, port, () => true);
}

/** The same for clients that are led there. L1. */
export function podOfService(reader: ObjectReader, namespace: string, name: string, port: string): { host: string; port: number } {
  const service = reader.get<corev1.Service>({ group: "", resource: "services" }, namespace, name);
  if (service === undefined) throw newNotFound({ group: "", resource: "services" }, name);
  return readyEndpoint(reader, service, port, ({ targetRef }, address) => {
    if (targetRef?.kind !== "Pod" || targetRef.namespace !== namespace) return false;
    const { podIP, podIPs = [] } = reader.get<corev1.Pod>({ group: "", resource: "pods" }, namespace, targetRef.name ?? "")?.status ?? {};
    return podIP === address || podIPs.some(({ ip }) => ip === address);
  });
}

function readyEndpoint(
  reader: ObjectReader,
  service: corev1.Service,
  port: string,
  isWanted: (endpoint: discoveryv1.Endpoint, address: string) => boolean,
): { host: string; port: number } {
  const { name = "", namespace } = service.metadata ?? {};
  const ports = service.spec?.ports ?? [];
  const wanted =
    port === ""
      ? ports.length === 1
        ? ports[0]
        : ports.find((candidate) => !candidate.name)
      : ports.find((candidate) => candidate.name === port || String(candidate.port) === port);
  if (wanted === undefined)
    throw newServiceUnavailable(
      `no service port ${/^\d+$/.test(port) ? port : JSON.stringify(port)} found for service ${JSON.stringify(name)}`,
    );
  const slices = reader
    .list<discoveryv1.EndpointSlice>({ group: "discovery.k8s.io", resource: "endpointslices" }, namespace)
    .filter(({ metadata }) => metadata?.labels?.["kubernetes.io/service-name"] === name);
  for (const slice of slices) {
    const number = slice.ports?.find((candidate) => (candidate.name ?? "") === (wanted.name ?? ""))?.port;
    const host = slice.endpoints
      ?.filter(({ conditions }) => conditions?.ready !== false)
      .flatMap((endpoint) => (endpoint.addresses ?? []).filter((address) => isWanted(endpoint, address)))[0];
    if (number !== undefined && host !== undefined) return { host, port: number };
  }
  throw newServiceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`);
}

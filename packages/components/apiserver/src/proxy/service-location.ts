// Where a service answers: one of its ready endpoints.
//
// L1. Clients are led to pods of the service's namespace alone: whoever may write endpoints must not reach other hosts through this server.
// Source: pkg/registry/core/service/storage ResourceLocation; for extension servers and webhooks pkg/util/proxy.
import { newNotFound, newServiceUnavailable } from "@lenj/apimachinery";
import type { Random } from "@lenj/base";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { ObjectReader } from "../auth/ports.js";

interface Address {
  readonly host: string;
  readonly port: number;
}

const services = { group: "", resource: "services" } as const;

/** For extension servers and webhooks. `port` is a port number of the service. Throws StatusError. */
export function endpointOfService(reader: ObjectReader, namespace: string, name: string, port: string): Address {
  const service = reader.get<corev1.Service>(services, namespace, name);
  if (service === undefined) throw newNotFound({ group: "", resource: "service" }, name);
  const { type, externalName } = service.spec ?? {};
  if (type === "ExternalName" && externalName) return { host: externalName, port: Number(port) };
  const portName = nameOfPort(service, port);
  for (const slice of reader.list<discoveryv1.EndpointSlice>({ group: "discovery.k8s.io", resource: "endpointslices" }, namespace)) {
    if (slice.metadata?.labels?.["kubernetes.io/service-name"] !== name) continue;
    const number = slice.ports?.find((candidate) => (candidate.name ?? "") === portName)?.port;
    const host = slice.endpoints?.find(({ conditions }) => conditions?.ready !== false)?.addresses?.[0];
    if (number !== undefined && host !== undefined) return { host, port: number };
  }
  throw noEndpoints(name);
}

/** For the proxy. `port` is a number, a name, or "" for the port without a name; `id` is the name in the URL. L1. Throws StatusError. */
export function podOfService(
  reader: ObjectReader,
  { namespace, name, port, id }: Readonly<Record<"namespace" | "name" | "port" | "id", string>>,
  random: Pick<Random, "below">,
): Address {
  const read = <T extends corev1.Service | corev1.Endpoints>(resource: string): T => {
    const found = reader.get<T>({ group: "", resource }, namespace, name);
    if (found === undefined) throw newNotFound(services, name);
    return found;
  };
  const portName = /^\d+$/.test(port) ? nameOfPort(read<corev1.Service>("services"), port) : port;
  const { subsets = [] } = read<corev1.Endpoints>("endpoints");
  const isOfPod = ({ ip, targetRef }: corev1.EndpointAddress): boolean => {
    if (targetRef?.namespace !== namespace) return false;
    const pod = reader.get<corev1.Pod>({ group: "", resource: "pods" }, namespace, targetRef.name ?? "");
    return pod?.status?.podIPs?.some((podIP) => podIP.ip === ip) === true;
  };
  const found = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports
      .filter((candidate) => (candidate.name ?? "") === portName)
      .flatMap(({ port: number }) => addresses.filter(isOfPod).map(({ ip }) => ({ host: ip, port: number }))),
  );
  if (found.length === 0) throw noEndpoints(subsets.length === 0 ? name : id);
  return found[random.below(found.length)] as Address;
}

function nameOfPort({ metadata, spec }: corev1.Service, port: string): string {
  const found = spec?.ports?.find((candidate) => candidate.port === Number(port));
  if (found === undefined) throw newServiceUnavailable(`no service port ${port} found for service ${JSON.stringify(metadata?.name)}`);
  return found.name ?? "";
}

const noEndpoints = (name: string): Error => newServiceUnavailable(`no endpoints available for service ${JSON.stringify(name)}`);

// One pod as an endpoint of a Service. Source: staging/endpointslice/utils.go, pkg/controller/util/endpoint.
import { standardIP } from "@lenj/api/addresses";
import { defined } from "@lenj/base";
import { isPodFinished, lastingContainers } from "@lenj/client/object-state";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { isPodReady } from "../../core/pod-state.js";

const ZONE_LABEL = "topology.kubernetes.io/zone";

/** Without a selector, and for an ExternalName, the endpoints are left to others. */
export const selectsPods = ({ spec }: corev1.Service): boolean =>
  spec?.type !== "ExternalName" && Object.keys(spec?.selector ?? {}).length > 0;

/** The primary type is first. */
export function addressTypes(service: corev1.Service): AddressType[] {
  const families = service.spec?.ipFamilies;
  if (families !== undefined && families.length > 0) return families.map((family) => (family === "IPv6" ? "IPv6" : "IPv4"));
  return (service.spec?.clusterIP ?? "").includes(":") ? ["IPv6"] : ["IPv4"];
}

/** Undefined: the pod has no address of this type, or is done. */
export function endpointFor(
  pod: corev1.Pod,
  service: corev1.Service,
  node: corev1.Node | undefined,
  type: AddressType,
): discoveryv1.Endpoint | undefined {
  const address = addressOf(pod, type);
  if (address === undefined || isPodFinished(pod)) return undefined;
  const isTerminating = pod.metadata?.deletionTimestamp !== undefined;
  const isServing = isPodReady(pod);
  const nodeName = pod.spec?.nodeName ?? "";
  const zone = node?.metadata?.labels?.[ZONE_LABEL] || undefined;
  const hostname = hostnameFor(pod, service);
  const isReady = service.spec?.publishNotReadyAddresses === true || (isServing && !isTerminating);
  const hints = isReady ? hintsFor(service.spec?.trafficDistribution, nodeName, zone) : undefined;
  const { name = "", namespace = "", uid = "" } = pod.metadata ?? {};
  return {
    addresses: [address],
    conditions: {
      ready: isReady,
      serving: isServing,
      terminating: isTerminating,
    },
    ...(hostname !== undefined && { hostname }),
    targetRef: { kind: "Pod", namespace, name, uid },
    ...(nodeName !== "" && { nodeName }),
    ...defined({ zone, hints }),
  };
}

/** Whose clients an endpoint is meant for: its own zone's or node's. Source: staging/endpointslice/trafficdist. */
function hintsFor(distribution: string | undefined, nodeName: string, zone: string | undefined): discoveryv1.EndpointHints | undefined {
  if (distribution !== "PreferClose" && distribution !== "PreferSameZone" && distribution !== "PreferSameNode") return undefined;
  const hasNodeHint = distribution === "PreferSameNode" && nodeName !== "";
  if (zone === undefined && !hasNodeHint) return undefined;
  return {
    ...(zone !== undefined && { forZones: [{ name: zone }] }),
    ...(hasNodeHint && { forNodes: [{ name: nodeName }] }),
  };
}

export function addressOf(pod: corev1.Pod, type: AddressType): string | undefined {
  const addresses = pod.status?.podIPs?.map((entry) => entry.ip) ?? [pod.status?.podIP];
  return addresses
    .map((address = "") => standardIP(address) ?? address)
    .find((address) => address !== "" && address.includes(":") === (type === "IPv6"));
}

/** Pods of a headless Service that name it as their subdomain get a DNS name of their own. */
export function hostnameFor(pod: corev1.Pod, service: corev1.Service): string | undefined {
  const { hostname = "", subdomain } = pod.spec ?? {};
  return hostname !== "" && subdomain === service.metadata?.name && pod.metadata?.namespace === service.metadata?.namespace
    ? hostname
    : undefined;
}

/** A port whose name the pod does not have is left out. */
export function portsFor(service: corev1.Service, pod: corev1.Pod): discoveryv1.EndpointPort[] {
  const ports = service.spec?.ports ?? [];
  return ports.flatMap((port) => {
    const number = resolveTargetPort(port, pod);
    if (number === undefined) return [];
    return [
      {
        name: port.name ?? "",
        protocol: port.protocol ?? "TCP",
        port: number,
        ...(port.appProtocol !== undefined && { appProtocol: port.appProtocol }),
      },
    ];
  });
}

export function resolveTargetPort(port: corev1.ServicePort, pod: corev1.Pod): number | undefined {
  const target = port.targetPort ?? port.port;
  if (typeof target === "number") return target === 0 ? port.port : target;
  const protocol = port.protocol ?? "TCP";
  for (const container of lastingContainers(pod)) {
    const match = container.ports?.find((candidate) => candidate.name === target && (candidate.protocol ?? "TCP") === protocol);
    if (match !== undefined) return match.containerPort;
  }
  return undefined;
}

export type AddressType = "IPv4" | "IPv6";

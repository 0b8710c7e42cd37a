// From Services and EndpointSlices to what the kernel has to do for each service port. Pure.
//
// P1. Endpoints that are ready take traffic; where none is, those that still serve while terminating do.
// P2. Traffic policies only narrow: Local keeps the endpoints of this node, hints the near ones while there are any.
// Upstream: pkg/proxy ServicePortMap, EndpointsMap and CategorizeEndpoints.
import { compareStrings, getOrInsert } from "@lenj/base";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { familyOf, type IPFamily } from "./ip-family.js";
import { inStandardForm, parseRanges } from "./ip-ranges.js";
import { type Hinted, preferNear } from "./topology.js";

export type Protocol = "tcp" | "udp" | "sctp";

export interface Endpoint {
  readonly ip: string;
  readonly port: number;
  readonly isLocal: boolean;
}

/** One port of one Service with the endpoints that take its traffic. */
export interface ServicePort {
  /** "namespace/name:port", the port's name left out when it has none. */
  readonly name: string;
  readonly protocol: Protocol;
  readonly port: number;
  readonly clusterIPs: readonly string[];
  /** External IPs and load-balancer addresses. */
  readonly externalIPs: readonly string[];
  readonly nodePort: number | undefined;
  /** Seconds that a client stays with its endpoint; undefined: no affinity. */
  readonly affinitySeconds: number | undefined;
  readonly internalLocal: boolean;
  readonly externalLocal: boolean;
  /** For traffic that any endpoint may take. */
  readonly clusterEndpoints: readonly Endpoint[];
  /** For traffic that only this node's endpoints may take. */
  readonly localEndpoints: readonly Endpoint[];
  /** Those of `externalIPs` that a load balancer serves. */
  readonly loadBalancerIPs?: readonly string[];
  /** Where clients of `loadBalancerIPs` may come from; empty: anywhere. */
  readonly sourceRanges?: readonly string[];
  /** Every endpoint that still takes traffic, whatever policies say of new connections. */
  readonly servingEndpoints?: readonly Endpoint[];
  /** Addresses of endpoints that name no node, and so may be on this one. */
  readonly unplacedIPs?: readonly string[];
}

/** The node that rules are made for. */
export interface ProxiedNode {
  readonly name: string;
  /** Empty: unknown. */
  readonly zone: string;
}

interface Candidate extends Endpoint, Hinted {
  readonly serving: boolean;
  readonly isUnplaced: boolean;
  readonly isTerminating: boolean;
}

const serviceNameLabel = "kubernetes.io/service-name";

export const serviceKeyOf = ({ metadata }: corev1.Service): string => `${metadata?.namespace ?? ""}/${metadata?.name ?? ""}`;

/** The key of the Service that a slice belongs to; one that no Service has where it names none. */
export const ownerKeyOf = ({ metadata }: discoveryv1.EndpointSlice): string =>
  `${metadata?.namespace ?? ""}/${metadata?.labels?.[serviceNameLabel] ?? ""}`;

/** Every service port that needs rules for a family of addresses, ordered by name. */
export function observeServicePorts(
  services: readonly corev1.Service[],
  slices: readonly discoveryv1.EndpointSlice[],
  node: ProxiedNode | string,
  family: IPFamily = "IPv4",
): ServicePort[] {
  const own = typeof node === "string" ? { name: node, zone: "" } : node;
  const slicesByService = new Map<string, discoveryv1.EndpointSlice[]>();
  for (const slice of slices) {
    if (slice.addressType !== family || slice.metadata?.labels?.["service.kubernetes.io/headless"] !== undefined) continue;
    const key = ownerKeyOf(slice);
    getOrInsert(slicesByService, key, () => []).push(slice);
  }
  return services
    .filter((service) => needsRules(service) && clusterIPsOf(service, family).length > 0)
    .flatMap((service) => {
      const key = serviceKeyOf(service);
      const ofService = slicesByService.get(key) ?? [];
      return (service.spec?.ports ?? []).map((port) => observeServicePort(key, service, port, ofService, own, family));
    })
    .sort((a, b) => compareStrings(a.name, b.name));
}

function needsRules(service: corev1.Service): boolean {
  const { spec } = service;
  if (
    spec === undefined ||
    spec.type === "ExternalName" ||
    spec.clusterIP === undefined ||
    spec.clusterIP === "" ||
    spec.clusterIP === "None"
  )
    return false;
  // Somebody else's job by the owner's word.
  return service.metadata?.labels?.["service.kubernetes.io/service-proxy-name"] === undefined;
}

function observeServicePort(
  key: string,
  service: corev1.Service,
  port: corev1.ServicePort,
  slices: readonly discoveryv1.EndpointSlice[],
  node: ProxiedNode,
  family: IPFamily,
): ServicePort {
  const isOfFamily = (address: string): boolean => familyOf(address) === family;
  const spec = service.spec ?? {};
  const portName = port.name ?? "";
  const candidates = collectCandidates(slices, portName, port.protocol ?? "TCP", node.name);
  const ingressIPs = (service.status?.loadBalancer?.ingress ?? [])
    .filter((ingress) => ingress.ipMode !== "Proxy")
    .flatMap((ingress) => ingress.ip ?? [])
    .map(inStandardForm)
    .filter(isOfFamily);
  return {
    name: portName === "" ? key : `${key}:${portName}`,
    protocol: (port.protocol ?? "TCP").toLowerCase() as Protocol,
    port: port.port ?? 0,
    clusterIPs: clusterIPsOf(service, family),
    externalIPs: [...(spec.externalIPs ?? []), ...ingressIPs].map(inStandardForm).filter(isOfFamily),
    nodePort: port.nodePort === undefined || port.nodePort === 0 ? undefined : port.nodePort,
    affinitySeconds: spec.sessionAffinity === "ClientIP" ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800) : undefined,
    internalLocal: spec.internalTrafficPolicy === "Local",
    externalLocal: spec.externalTrafficPolicy === "Local",
    clusterEndpoints: chooseEndpoints(preferNear(candidates, node)),
    localEndpoints: chooseEndpoints(candidates.filter((candidate) => candidate.isLocal)),
    loadBalancerIPs: ingressIPs,
    sourceRanges: parseRanges(spec.loadBalancerSourceRanges ?? [], family),
    unplacedIPs: candidates.filter(({ isUnplaced }) => isUnplaced).map(({ ip }) => ip),
    servingEndpoints: candidates.filter(({ ready, serving }) => ready || serving).map(plainEndpoint),
  };
}

const clusterIPsOf = ({ spec }: corev1.Service, family: IPFamily): string[] =>
  (spec?.clusterIPs ?? [spec?.clusterIP ?? ""]).filter((ip) => ip !== "" && ip !== "None" && familyOf(ip) === family);

/** The API server accepts any number as a slice's port. nft would refuse all rules for one that is out of range. */
export const usablePortsOf = ({ ports }: discoveryv1.EndpointSlice): discoveryv1.EndpointPort[] =>
  (ports ?? []).filter(({ port = 0 }) => port > 0 && port <= 65_535);

function collectCandidates(
  slices: readonly discoveryv1.EndpointSlice[],
  portName: string,
  protocol: string,
  nodeName: string,
): Candidate[] {
  const byAddress = new Map<string, Candidate>();
  for (const slice of slices) {
    const port = usablePortsOf(slice).find(
      (candidate) => (candidate.name ?? "") === portName && (candidate.protocol ?? "TCP") === protocol,
    )?.port;
    if (port === undefined) continue;
    for (const endpoint of slice.endpoints ?? []) {
      const ip = endpoint.addresses?.map(inStandardForm)[0];
      if (ip === undefined) continue;
      const ready = endpoint.conditions?.ready ?? true;
      const candidate = {
        ip,
        port,
        isLocal: endpoint.nodeName === nodeName,
        ready,
        serving: endpoint.conditions?.serving ?? true,
        isTerminating: endpoint.conditions?.terminating === true,
        isUnplaced: !endpoint.nodeName,
        zones: (endpoint.hints?.forZones ?? []).map((zone) => zone.name ?? ""),
        nodes: (endpoint.hints?.forNodes ?? []).map((node) => node.name ?? ""),
      };
      // An endpoint that moves between slices is in two of them for a moment; the usable one counts.
      const known = byAddress.get(`${ip}:${port}`);
      if (known === undefined || (!candidate.isTerminating && (candidate.ready || !known.ready || known.isTerminating)))
        byAddress.set(`${ip}:${port}`, candidate);
    }
  }
  return [...byAddress.values()];
}

function chooseEndpoints(candidates: readonly Candidate[]): Endpoint[] {
  const ready = candidates.filter((candidate) => candidate.ready);
  const chosen = ready.length > 0 ? ready : candidates.filter(({ serving, isTerminating }) => serving && isTerminating);
  return chosen.map(plainEndpoint).sort((a, b) => (`${a.ip}:${a.port}` < `${b.ip}:${b.port}` ? -1 : 1));
}

const plainEndpoint = ({ ip, port, isLocal }: Endpoint): Endpoint => ({ ip, port, isLocal });

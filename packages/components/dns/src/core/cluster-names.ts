// What a name of the cluster's zone, or an address, stands for. Pure.
//
// Source: Kubernetes DNS-Based Service Discovery specification 1.1.0; CoreDNS' kubernetes plugin where it is silent.
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { type DNSRecord, type RecordData, ttlSeconds } from "./records.js";

/** What the answers are made from. */
export interface ClusterView {
  service(namespace: string, name: string): corev1.Service | undefined;
  slices(namespace: string, service: string): readonly discoveryv1.EndpointSlice[];
  hasNamespace(name: string): boolean;
  serviceByClusterIP(ip: string): corev1.Service | undefined;
  slicesByAddress(ip: string): readonly discoveryv1.EndpointSlice[];
}

interface Endpoint {
  readonly ip: string;
  /** First label of the endpoint's own name under its service. */
  readonly label: string;
}

/** What a name stands for; undefined: it does not exist. */
export type Found = { readonly records: readonly RecordData[]; readonly additionals?: readonly DNSRecord[] } | undefined;

const exists: Found = { records: [] };

/** `labels` are those before the domain, in order and in lower case: ["web", "default", "svc"]. */
export function findInZone(labels: readonly string[], view: ClusterView, domain: string, type: string): Found {
  const kind = labels.at(-1);
  if (kind === undefined) return exists;
  if (kind === "dns-version" && labels.length === 1) return { records: [{ type: "TXT", data: "1.1.0" }] };
  if (kind !== "svc" && kind !== "pod") return undefined;
  const namespace = labels.at(-2);
  if (namespace === undefined) return exists;
  if (!view.hasNamespace(namespace)) return undefined;
  const rest = labels.slice(0, -2);
  if (rest.length === 0) return exists;
  return kind === "pod" ? findPod(rest) : findService(rest, namespace, view, domain, type);
}

/** "10-244-1-2" under <namespace>.pod: the address that is its name. */
function findPod(labels: readonly string[]): Found {
  const ip = labels.length === 1 ? parseDashedAddress(labels[0] ?? "") : undefined;
  return ip === undefined ? undefined : { records: [addressRecord(ip)] };
}

function parseDashedAddress(label: string): string | undefined {
  const parts = label.split("-");
  if (parts.length === 4 && parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 255)) return parts.map(Number).join(".");
  const isIPv6 = /^[0-9a-f-]+$/.test(label) && URL.canParse(`http://[${label.replaceAll("-", ":")}]/`);
  return isIPv6 ? label.replaceAll("-", ":") : undefined;
}

function findService(labels: readonly string[], namespace: string, view: ClusterView, domain: string, type: string): Found {
  const serviceName = labels.at(-1) ?? "";
  const service = view.service(namespace, serviceName);
  if (service === undefined) return undefined;
  const suffix = `${serviceName}.${namespace}.svc.${domain}`;
  const before = labels.slice(0, -1);
  if (service.spec?.type === "ExternalName") return before.length === 0 ? externalName(service.spec.externalName ?? "") : undefined;
  const isHeadless = service.spec?.clusterIP === "None";
  const slices = view.slices(namespace, serviceName);
  if (before.length === 0) return isHeadless ? headlessRecords(service, slices, suffix, type, {}) : clusterIPRecords(service, suffix, {});
  if (before.length === 2 && before[0]?.startsWith("_") && before[1]?.startsWith("_")) {
    const wanted = { port: before[0].slice(1), protocol: before[1].slice(1) };
    const found = isHeadless ? headlessRecords(service, slices, suffix, "SRV", wanted) : clusterIPRecords(service, suffix, wanted);
    const ports = (found?.records ?? []).filter((record) => record.type === "SRV");
    return found === undefined || ports.length === 0 ? undefined : { ...found, records: ports };
  }
  if (before.length !== 1) return undefined;
  const records = usableEndpoints(service, slices).flatMap((endpoint) =>
    endpoint.label === before[0] ? [addressRecord(endpoint.ip)] : [],
  );
  return records.length === 0 ? undefined : { records: unique(records) };
}

/** An address is no name that an alias could point at. */
function externalName(target: string): Found {
  const name = target.toLowerCase().replace(/\.$/, "");
  return name === "" || /^[\d.]+$/.test(name) ? undefined : { records: [{ type: "CNAME", data: name }] };
}

interface WantedPort {
  readonly port?: string;
  readonly protocol?: string;
}

function clusterIPRecords(service: corev1.Service, suffix: string, wanted: WantedPort): Found {
  const addresses = (service.spec?.clusterIPs ?? [service.spec?.clusterIP ?? ""]).filter((ip) => ip !== "");
  const records = addresses.map(addressRecord);
  const services = (service.spec?.ports ?? [])
    .filter((port) => isWanted(wanted, port.name, port.protocol))
    .map((port): RecordData => ({ type: "SRV", data: { priority: 0, weight: 100, port: port.port ?? 0, target: suffix } }));
  return { records: [...records, ...services], additionals: records.map((record) => ({ ...record, name: suffix, ttl: ttlSeconds })) };
}

/** A headless service is its endpoints: without any there is no such name. */
function headlessRecords(
  service: corev1.Service,
  slices: readonly discoveryv1.EndpointSlice[],
  suffix: string,
  type: string,
  wanted: WantedPort,
): Found {
  const addresses = unique(usableEndpoints(service, slices).map((endpoint) => addressRecord(endpoint.ip)));
  if (addresses.length === 0) return undefined;
  if (type !== "SRV") return { records: addresses };
  const records: RecordData[] = [];
  const additionals: DNSRecord[] = [];
  for (const slice of slices) {
    for (const endpoint of usableEndpoints(service, [slice])) {
      const target = `${endpoint.label}.${suffix}`;
      additionals.push({ ...addressRecord(endpoint.ip), name: target, ttl: ttlSeconds });
      for (const port of slice.ports ?? []) {
        if (isWanted(wanted, port.name, port.protocol))
          records.push({ type: "SRV", data: { priority: 0, weight: 100, port: port.port ?? 0, target } });
      }
    }
  }
  return { records: unique(records), additionals: unique(additionals) };
}

function isWanted(wanted: WantedPort, name: string | undefined, protocol: string | undefined): boolean {
  return (
    (wanted.port === undefined || wanted.port === (name ?? "").toLowerCase()) &&
    (wanted.protocol === undefined || wanted.protocol === (protocol ?? "TCP").toLowerCase())
  );
}

function usableEndpoints(service: corev1.Service, slices: readonly discoveryv1.EndpointSlice[]): Endpoint[] {
  const withUnready = service.spec?.publishNotReadyAddresses === true;
  return slices.flatMap((slice) =>
    (slice.endpoints ?? []).flatMap((endpoint) => {
      const ip = endpoint.addresses?.[0];
      if (ip === undefined || (endpoint.conditions?.ready === false && !withUnready)) return [];
      return [{ ip, label: endpointLabel(endpoint, ip) }];
    }),
  );
}

const endpointLabel = (endpoint: discoveryv1.Endpoint, ip: string): string =>
  (endpoint.hostname || ip.replaceAll(/[.:]/g, "-")).toLowerCase();

function addressRecord(ip: string): RecordData {
  return { type: ip.includes(":") ? "AAAA" : "A", data: ip };
}

function unique<T>(records: readonly T[]): T[] {
  const seen = new Map(records.map((record) => [JSON.stringify(record), record]));
  return [...seen.values()];
}

/** "7.0.96.10.in-addr.arpa", or 32 digits under ip6.arpa: the names of the service or endpoints at that address. */
export function findReverse(name: string, view: ClusterView, domain: string): Found {
  const ip = addressOfReverse(name);
  if (ip === undefined) return undefined;
  const service = view.serviceByClusterIP(ip);
  if (service !== undefined)
    return { records: [{ type: "PTR", data: `${service.metadata?.name}.${service.metadata?.namespace}.svc.${domain}` }] };
  const records = view.slicesByAddress(ip).flatMap((slice): RecordData[] => {
    const serviceName = slice.metadata?.labels?.["kubernetes.io/service-name"];
    const endpoint = (slice.endpoints ?? []).find((candidate) => candidate.addresses?.includes(ip));
    if (serviceName === undefined || endpoint === undefined) return [];
    return [{ type: "PTR", data: `${endpointLabel(endpoint, ip)}.${serviceName}.${slice.metadata?.namespace}.svc.${domain}` }];
  });
  return records.length === 0 ? undefined : { records: unique(records) };
}

/** Source: RFC 1035 §3.5, RFC 3596 §2.5. Undefined: part of an address, which has no name. */
export function addressOfReverse(name: string): string | undefined {
  const labels = name.split(".").slice(0, -2).reverse();
  if (name.endsWith(".in-addr.arpa")) return labels.join(".");
  if (labels.length !== 32 || !labels.every((label) => /^[0-9a-f]$/.test(label))) return undefined;
  // A URL's host has the one form in which the cluster writes addresses.
  return new URL(`http://[${labels.join("").replaceAll(/(.{4})(?=.)/g, "$1:")}]/`).hostname.slice(1, -1);
}

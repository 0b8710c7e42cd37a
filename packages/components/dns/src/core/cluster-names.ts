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
  /** Only for imported Services, where the name of an endpoint also has that of its cluster. */
  clusterOf?(slice: discoveryv1.EndpointSlice): string;
}

/** An address with its name, once for each port. */
interface Target {
  readonly ip: string;
  readonly name: string;
  readonly port: Pick<discoveryv1.EndpointPort, "name" | "protocol" | "port">;
}

/** What a name stands for; undefined: it does not exist. */
export type Found = { readonly records: readonly RecordData[]; readonly additionals?: readonly DNSRecord[] } | undefined;

const exists: Found = { records: [] };

/** `labels` are those before the domain, in order and in lower case: ["web", "default", "svc"]. */
export function findInZone(labels: readonly string[], view: ClusterView, domain: string): Found {
  const kind = labels.at(-1);
  if (kind === undefined || labels.join(".") === "ns.dns") {
    // The zone's name server is the Service in front of this server.
    const { records = [], additionals = [] } = findService(["kube-dns"], "kube-system", view, domain) ?? {};
    if (kind !== undefined) return { records: records.filter(({ type }) => type !== "SRV") };
    return { records: unique(additionals.map(({ name }) => ({ type: "NS", data: name }))), additionals };
  }

  if (kind !== "svc" && kind !== "pod") return undefined;
  const namespace = labels.at(-2);
  if (namespace === undefined) return exists;
  if (!view.hasNamespace(namespace)) return undefined;
  const rest = labels.slice(0, -2);
  if (rest.length === 0) return exists;
  return kind === "pod" ? findPod(rest) : findService(rest, namespace, view, domain);
}

/** "10-244-1-2" under <namespace>.pod: the address that is its name. CoreDNS ignores up to two labels before it. */
function findPod(labels: readonly string[]): Found {
  const ip = labels.length <= 3 ? parseDashedAddress(labels.at(-1) ?? "") : undefined;
  return ip === undefined ? undefined : { records: [addressRecord(ip)] };
}

function parseDashedAddress(label: string): string | undefined {
  const parts = label.split("-");
  if (parts.length === 4 && parts.every((part) => /^(0|[1-9]\d*)$/.test(part) && Number(part) <= 255)) return parts.join(".");
  const isIPv6 = /^[0-9a-f-]+$/.test(label) && URL.canParse(`http://[${label.replaceAll("-", ":")}]/`);
  return isIPv6 ? label.replaceAll("-", ":") : undefined;
}

/** A Service's name may follow an endpoint's label, or a port and its protocol. The name exists only if it has a target. */
function findService(labels: readonly string[], namespace: string, view: ClusterView, domain: string): Found {
  const [serviceName = "", ...before] = labels.toReversed();
  const spec = view.service(namespace, serviceName)?.spec;
  if (spec === undefined || before.length > 2) return undefined;
  if (spec.type === "ExternalName") return before.length === 0 ? externalName(spec.externalName ?? "") : undefined;
  const suffix = `${serviceName}.${namespace}.svc.${domain}`;
  const namesEndpoint =
    before.length === 1 || (view.clusterOf !== undefined && before.length === 2 && !before.some((label) => label.startsWith("_")));
  const suffixOf = (slice: discoveryv1.EndpointSlice): string => [view.clusterOf?.(slice), suffix].filter(Boolean).join(".");
  const targets =
    spec.clusterIP === "None" || namesEndpoint
      ? view.slices(namespace, serviceName).flatMap((slice) => endpointTargets(slice, suffixOf(slice)))
      : (spec.ports ?? []).flatMap((port) => (spec.clusterIPs ?? [spec.clusterIP ?? ""]).map((ip) => ({ ip, name: suffix, port })));
  const [protocol, portName] = before.map((label) => label.replace(/^_/, ""));
  return recordsOf(
    targets.filter(({ name, port }) => {
      if (namesEndpoint) return name === [...before.toReversed(), suffix].join(".");
      return (!portName || portName === port.name) && (!protocol || protocol === (port.protocol ?? "TCP").toLowerCase());
    }),
  );
}

/** An address is no name that an alias could point at. */
function externalName(target: string): Found {
  const name = target.toLowerCase().replace(/\.$/, "");
  return name === "" || /^[\d.]+$/.test(name) ? undefined : { records: [{ type: "CNAME", data: name }] };
}

function recordsOf(targets: readonly Target[]): Found {
  if (targets.length === 0) return undefined;
  const weight = Math.max(1, Math.floor(100 / targets.length));
  const services = targets.flatMap(({ name, port: { port } }): RecordData[] =>
    port === undefined ? [] : [{ type: "SRV", data: { priority: 0, weight, port, target: name } }],
  );
  return {
    records: unique([...targets.map(({ ip }) => addressRecord(ip)), ...services]),
    additionals: unique(targets.map(({ ip, name }) => ({ ...addressRecord(ip), name, ttl: ttlSeconds }))),
  };
}

/** Only ready endpoints have names. For `publishNotReadyAddresses`, the EndpointSlice controller marks all as ready. */
function endpointTargets(slice: discoveryv1.EndpointSlice, suffix: string): Target[] {
  if (slice.addressType === "FQDN") return [];
  // The API shows both lists as null when they are empty.
  const ports = slice.ports ?? [];
  return (slice.endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
    .flatMap(({ addresses = [], hostname }) =>
      addresses.flatMap((ip) => {
        const name = `${hostname || ip.replace(/:$/, ":0").replaceAll(/[.:]/g, "-")}.${suffix}`;
        return (ports.length === 0 ? [{}] : ports).map((port) => ({ ip, name, port }));
      }),
    );
}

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
    if (serviceName === undefined) return [];
    const targets = endpointTargets(slice, `${serviceName}.${slice.metadata?.namespace}.svc.${domain}`);
    return targets.filter((target) => target.ip === ip).map((target) => ({ type: "PTR", data: target.name }));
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

// DNS settings of a pod and hosts files. Upstream: pkg/kubelet/network/dns, managedHostsFileContent.
import type { corev1 } from "@lenj/proto/k8s";
import { podNamespace } from "../identity.js";

export interface DNSSettings {
  servers: string[];
  searches: string[];
  options: string[];
}

const maxServers = 3;
const maxSearches = 32;
const maxSearchCharacters = 2048;
const maxDomainCharacters = 253;

/** Reads the text of a resolv.conf. */
export function parseResolvConf(text: string): DNSSettings {
  const settings: DNSSettings = { servers: [], searches: [], options: [] };
  for (const line of text.split("\n")) {
    const fields = line.trim().split(/\s+/);
    const [word, ...rest] = fields;
    if (word === "nameserver" && rest[0] !== undefined) settings.servers.push(rest[0]);
    else if (word === "search") settings.searches = rest.filter((domain) => domain !== ".").map((domain) => domain.replace(/\.$/, ""));
    else if (word === "options") settings.options = mergeOptions([...settings.options, ...rest], []);
  }
  return settings;
}

export interface DNSInput {
  readonly clusterDNS: readonly string[];
  readonly clusterDomain: string;
  /** The node's own settings. Undefined: the kubelet is told to use none, and pods ask loopback instead. */
  readonly node: DNSSettings | undefined;
  readonly nodeIPs?: readonly string[];
}

/** The pod's settings. `problem` and `omissions` are messages of Events: the policy could not be honoured, or a limit was exceeded. */
export function podDNS(
  pod: corev1.Pod,
  input: DNSInput,
): { readonly dns: DNSSettings; readonly problem?: string; readonly omissions?: readonly string[] } {
  const policy = effectivePolicy(pod);
  let dns: DNSSettings;
  let problem: string | undefined;
  if (policy === "None") dns = { servers: [], searches: [], options: [] };
  else if (policy === "ClusterFirst" && input.clusterDNS.length > 0) {
    const domain = input.clusterDomain;
    const own = domain === "" ? [] : [`${podNamespace(pod)}.svc.${domain}`, `svc.${domain}`, domain];
    dns = { servers: [...input.clusterDNS], searches: [...new Set([...own, ...(input.node?.searches ?? [])])], options: ["ndots:5"] };
  } else {
    if (policy === "ClusterFirst") {
      problem = `pod: ${JSON.stringify(`${pod.metadata?.name}_${podNamespace(pod)}(${pod.metadata?.uid})`)}. kubelet does not have ClusterDNS IP configured and cannot create Pod using "ClusterFirst" policy. Falling back to "Default" policy.`;
    }
    const servers = (input.nodeIPs ?? [""]).map((ip) => (ip.includes(":") ? "::1" : "127.0.0.1"));
    dns = { ...(input.node ?? { servers, searches: ["."], options: [] }) };
  }
  const config = pod.spec?.dnsConfig;
  if (config !== undefined) {
    dns.servers = [...new Set([...dns.servers, ...(config.nameservers ?? [])])];
    dns.searches = [...new Set([...dns.searches, ...(config.searches ?? [])])];
    dns.options = mergeOptions(dns.options, config.options ?? []);
  }
  const [servers, searches] = [dns.servers.slice(0, maxServers), limitSearches(dns.searches)];
  const omissions: string[] = [];
  if (servers.length < dns.servers.length)
    omissions.push(
      `Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: ${servers.join(" ")}`,
    );
  if (searches.length < dns.searches.length)
    omissions.push(
      `Search Line limits were exceeded, some search paths have been omitted, the applied search line is: ${searches.join(" ")}`,
    );
  return { dns: { ...dns, servers, searches }, ...(problem !== undefined && { problem }), ...(omissions.length > 0 && { omissions }) };
}

function effectivePolicy(pod: corev1.Pod): "None" | "Default" | "ClusterFirst" {
  switch (pod.spec?.dnsPolicy) {
    case "None":
      return "None";
    case "Default":
      return "Default";
    case "ClusterFirstWithHostNet":
      return "ClusterFirst";
    default:
      return pod.spec?.hostNetwork === true ? "Default" : "ClusterFirst";
  }
}

function mergeOptions(base: readonly string[], more: readonly corev1.PodDNSConfigOption[]): string[] {
  const merged = new Map<string, string>();
  for (const option of base) {
    const at = option.indexOf(":");
    merged.set(at === -1 ? option : option.slice(0, at), option);
  }
  for (const option of more) {
    const name = option.name ?? "";
    merged.set(name, option.value === undefined || option.value === "" ? name : `${name}:${option.value}`);
  }
  return [...merged.values()];
}

function limitSearches(searches: readonly string[]): string[] {
  const kept: string[] = [];
  let characters = 0;
  for (const search of searches.slice(0, maxSearches).filter(({ length }) => length <= maxDomainCharacters)) {
    characters += search.length + (kept.length > 0 ? 1 : 0);
    if (characters > maxSearchCharacters) break;
    kept.push(search);
  }
  return kept;
}

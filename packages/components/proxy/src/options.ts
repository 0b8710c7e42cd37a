import { isIP } from "node:net";
import { boolFlag, durationFlag, type FlagValues, stringFlag } from "@lenj/component-base";
import { familyOf } from "./core/ip-family.js";
import { isRange } from "./core/ip-ranges.js";

export const defaultMetricsAddress = "127.0.0.1:10249";

/** Flags of the proxy; names and defaults are kube-proxy's, but for the sync periods, which a lab wants short. */
export const proxyFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "hostname-override": stringFlag("Name of the node this proxy runs on"),
  "cluster-cidr": stringFlag("Pod CIDRs, at most one for each IP family; Service traffic from other addresses is masqueraded"),
  "proxy-mode": stringFlag(
    "nftables programs Services and pod routes; routes programs only pod routes, for use with another proxy",
    "nftables",
  ),
  "nodeport-addresses": stringFlag("primary serves node ports only at the Node's own addresses; empty serves them at all local addresses"),
  "pod-network": boolFlag(
    "Route and masquerade the traffic of pods, and enforce network policies; false leaves that to a CNI plugin",
    true,
  ),
  "dns-addresses": stringFlag("Addresses or ranges, separated by commas, that network policies select as the cluster DNS pods"),
  "ingress-addresses": stringFlag("Addresses or ranges, separated by commas, that network policies select as the ingress-nginx pods"),
  cleanup: boolFlag("Remove the rules for Services from the kernel and exit"),
  "nftables-min-sync-period": durationFlag("Minimum interval between updates of the nftables rules", 100),
  "nftables-sync-period": durationFlag("Interval at which rules and routes that another program removed are restored", 10_000),
  "conntrack-tcp-timeout-close-wait": durationFlag(
    "Conntrack timeout of connections in CLOSE_WAIT; 0 keeps the kernel's setting",
    3_600_000,
  ),
  "healthz-bind-address": stringFlag("Address and port of the health and metrics server; empty for none", "0.0.0.0:10256"),
  "metrics-bind-address": stringFlag("Address and port of the server for metrics and /proxyMode; empty for none", defaultMetricsAddress),
} as const;

export type ProxyOptions = FlagValues<typeof proxyFlags>;

export function validateProxyOptions(options: ProxyOptions): string[] {
  const problems: string[] = [];
  // As with kube-proxy it needs nothing else.
  if (options.cleanup) return problems;
  if (options.kubeconfig === "") problems.push("--kubeconfig is required");
  if (options.hostnameOverride === "") problems.push("--hostname-override is required");
  if (!["nftables", "routes"].includes(options.proxyMode))
    problems.push(`--proxy-mode must be "nftables" or "routes", got ${JSON.stringify(options.proxyMode)}`);
  if (options.proxyMode === "routes" && !options.podNetwork)
    problems.push("--proxy-mode=routes has nothing to do with --pod-network=false");
  if (!["", "primary"].includes(options.nodeportAddresses))
    problems.push(`--nodeport-addresses must be "primary" or empty, got ${JSON.stringify(options.nodeportAddresses)}`);
  if (options.nftablesSyncPeriod <= 0) problems.push("--nftables-sync-period must be greater than 0");
  const ranges = options.clusterCidr === "" ? [] : options.clusterCidr.split(",");
  if (!ranges.every((range) => isRange(range.trim())) || new Set(ranges.map(familyOf)).size < ranges.length)
    problems.push(
      `--cluster-cidr must be a range of addresses, or one of IPv4 and one of IPv6, got ${JSON.stringify(options.clusterCidr)}`,
    );
  for (const [flag, value] of Object.entries({ "dns-addresses": options.dnsAddresses, "ingress-addresses": options.ingressAddresses })) {
    if (!listOf(value).every((entry) => isRange(entry) || isIP(entry) !== 0))
      problems.push(`--${flag} must be addresses or ranges separated by commas, got ${JSON.stringify(value)}`);
  }
  for (const [flag, value] of Object.entries({
    "healthz-bind-address": options.healthzBindAddress,
    "metrics-bind-address": options.metricsBindAddress,
  })) {
    if (value !== "" && parseBindAddress(value) === undefined)
      problems.push(`--${flag} must be an address and a port, got ${JSON.stringify(value)}`);
  }
  return problems;
}

export const listOf = (text: string): string[] => (text === "" ? [] : text.split(",").map((entry) => entry.trim()));

/** "127.0.0.1:10256" → its parts; undefined when it is not of that form. */
export function parseBindAddress(text: string): { address: string; port: number } | undefined {
  const match = /^\[?([^\]]*)\]?:(\d{1,5})$/.exec(text);
  if (match === null || Number(match[2]) > 65_535) return undefined;
  return { address: match[1] === "" ? "0.0.0.0" : (match[1] as string), port: Number(match[2]) };
}

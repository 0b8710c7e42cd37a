import { isIP } from "node:net";
import { type FlagValues, mapFlag, parseBindAddress, stringFlag } from "@lenj/component-base";
import type { Upstream } from "./core/corefile/forward.js";

export const dnsFlags = {
  kubeconfig: stringFlag("Path to the kubeconfig for the api-server"),
  "listen-address": stringFlag("Address and port for DNS over UDP and TCP", "0.0.0.0:53"),
  "cluster-domain": stringFlag("Domain of the cluster", "cluster.local"),
  forward: stringFlag(
    "Upstream servers for names outside the cluster: comma-separated addresses with optional ports, or a file such as /etc/resolv.conf; empty disables forwarding",
    "",
  ),
  hosts: mapFlag("Further names to resolve, each with an IPv4 address, as NAME=ADDRESS; *SUFFIX matches all names with that suffix"),
  "hosts-file": stringFlag("Path of a file like /etc/hosts with further names; it may change, or be missing", ""),
  "config-map": stringFlag(
    "NAMESPACE/NAME of a ConfigMap with a Corefile, whose kubernetes, hosts, rewrite and forward are followed; empty for none",
    "",
  ),
  "healthz-bind-address": stringFlag("Address and port of the health and metrics server; empty for none", "0.0.0.0:8181"),
  "metrics-bind-address": stringFlag("Address and port of a second metrics server; empty for none", ""),
} as const;

export type DNSOptions = FlagValues<typeof dnsFlags>;

export function validateDNSOptions(options: DNSOptions): string[] {
  const problems: string[] = [];
  if (options.kubeconfig === "") problems.push("--kubeconfig is required");
  if (!/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(options.clusterDomain))
    problems.push(`--cluster-domain must be a domain name in lower case, got ${JSON.stringify(options.clusterDomain)}`);
  if (parseBindAddress(options.listenAddress) === undefined)
    problems.push(`--listen-address must be an address and a port, got ${JSON.stringify(options.listenAddress)}`);
  if (!/^([a-z0-9-]+\/[a-z0-9.-]+)?$/.test(options.configMap))
    problems.push(`--config-map must be NAMESPACE/NAME, got ${JSON.stringify(options.configMap)}`);
  if (!options.forward.startsWith("/")) {
    const upstreams = parseUpstreams(options.forward);
    if (typeof upstreams === "string") problems.push(`--forward ${upstreams}`);
    else problems.push(...describeLoops(upstreams, options.listenAddress));
  }
  for (const [name, address] of Object.entries(options.hosts))
    if (!/^([a-z0-9]([a-z0-9.-]*[a-z0-9])?|\*[a-z0-9-]*[a-z0-9])$/.test(name) || isIP(address) !== 4)
      problems.push(`--hosts must have names in lower case and IPv4 addresses, got ${JSON.stringify(`${name}=${address}`)}`);
  for (const [flag, value] of Object.entries({
    "healthz-bind-address": options.healthzBindAddress,
    "metrics-bind-address": options.metricsBindAddress,
  })) {
    if (value !== "" && parseBindAddress(value) === undefined)
      problems.push(`--${flag} must be an address and a port, got ${JSON.stringify(value)}`);
  }
  return problems;
}

const dnsPort = 53;

/** "10.0.0.2,10.0.0.3:5353" → its servers, or what is wrong with it. */
export function parseUpstreams(text: string): Upstream[] | string {
  const upstreams: Upstream[] = [];
  for (const part of text.split(",").map((entry) => entry.trim())) {
    if (part === "") continue;
    const [, bracketed, plain, port = dnsPort] = /^(?:\[(.+)\]|([^:]+)):(\d+)$/.exec(part) ?? [];
    const address = bracketed ?? plain ?? part;
    if (isIP(address) === 0 || Number(port) < 1 || Number(port) > 65_535)
      return `must be IP addresses with an optional port, separated by commas, got ${JSON.stringify(part)}`;
    upstreams.push({ address, port: Number(port) });
  }
  return upstreams;
}

/** The servers that a file in the form of resolv.conf(5) names. */
export function parseResolvConf(text: string): Upstream[] {
  return text.split("\n").flatMap((line) => {
    const address = /^\s*nameserver\s+([^\s#;]+)/.exec(line)?.[1] ?? "";
    return isIP(address) === 0 ? [] : [{ address, port: dnsPort }];
  });
}

/** One sentence for each server that is this one itself. */
export function describeLoops(upstreams: readonly Upstream[], listenAddress: string): string[] {
  const own = parseBindAddress(listenAddress);
  return upstreams
    .filter(
      ({ address, port }) => port === own?.port && (address === own.address || (own.address === "0.0.0.0" && address.startsWith("127."))),
    )
    .map(({ address, port }) => `--forward names ${address}:${port}, which is this server itself: queries would loop`);
}

// The settings of a kind configuration that concern the cluster's network, and its ports on the host. Pure.
import { isIP } from "node:net";
import { apiserverPorts, type PortMapping } from "@lenj/lab";
import { type Conversion, consume, consumeMatching, settingsPattern } from "../lab-file/conversion.js";
import { type Mapping, mappingOf, mappingsOf, meaningOf, numberOf, textOf } from "../lab-file/yaml-values.js";
import type { ClusterNode } from "./cluster-nodes.js";

export interface HostListener {
  /** Where the file asks for it. */
  readonly path: string;
  readonly mapping: PortMapping;
}

/** Lenj's proxy behaves as kind's default mode does. The nftables mode serves node ports at fewer addresses. */
export function convertProxyMode(from: Mapping, key: string, lab: Conversion): void {
  const mode = textOf(from[key]);
  consume(mode === "nftables" ? lab.addFlag("proxy", "nodeport-addresses", "primary") : ["", "iptables"].includes(mode), from, key);
}

const sameAsLab = settingsPattern("kubeProxyMode=none", "disableDefaultCNI=(true|false)");

export const isDomainName = (name: string): boolean =>
  name.length <= 253 && name.split(".").every((label) => /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(label));

/** Of kind's `networking`, or kubeadm's. */
export function convertSubnets(networking: Mapping, lab: Conversion): void {
  for (const [key, option] of [
    ["podSubnet", "pod-subnet"],
    ["serviceSubnet", "service-subnet"],
  ] as const) {
    const text = textOf(networking[key]);
    if (!lab.setSubnet(option, text))
      lab.refuse(`networking.${key}`, "it must be an IPv4 range, which an IPv6 range may follow, and agree with the file's patches");
    consume(true, networking, key);
  }
}

interface Networking {
  readonly isDualStack: boolean;
  readonly api: HostListener;
  /** An empty list is a setting too. */
  readonly dnsSearch: readonly string[] | undefined;
}

/** As in Docker, a dot stands for no domain. */
function readSearchDomains(list: unknown): string[] | undefined {
  if (!Array.isArray(list)) return undefined;
  const domains = list.map(textOf).filter((domain) => domain !== ".");
  const invalid = domains.find((domain) => !isDomainName(domain.toLowerCase().replace(/\.$/, "")));
  if (invalid !== undefined) throw new Error(`networking.dnsSearch: ${JSON.stringify(invalid)} is not a valid domain`);
  return domains;
}

export function convertNetworking(cluster: Mapping, lab: Conversion): Networking {
  const networking = mappingOf(cluster["networking"]);
  const family = textOf(networking["ipFamily"]) || "ipv4";
  if (family === "ipv6") lab.refuse("networking.ipFamily", "a cluster cannot be IPv6-only; use dual");
  else if (family !== "ipv4" && family !== "dual") throw new Error(`invalid ipFamily: ${family}`);
  const listenAddress = readAddress(networking, "apiServerAddress", "networking", "127.0.0.1");
  const hostPort = readPort(networking, "apiServerPort", "networking");
  const dnsSearch = readSearchDomains(networking["dnsSearch"]);
  consume(true, networking, "ipFamily", "apiServerAddress", "apiServerPort", "dnsSearch");
  convertSubnets(networking, lab);
  if (meaningOf(networking["disableDefaultCNI"]) === true) lab.set("pod-network", false);
  if (textOf(networking["kubeProxyMode"]) === "none") lab.set("service-proxy", false);
  convertProxyMode(networking, "kubeProxyMode", lab);
  consumeMatching(networking, sameAsLab);
  const mapping: PortMapping = { listenAddress, hostPort, protocol: "tcp", node: 1, nodePort: apiserverPorts.rest };
  return { isDualStack: family === "dual", dnsSearch, api: { path: "networking.apiServerAddress and apiServerPort", mapping } };
}

export function convertPortMappings({ fields, ordinal, path: nodePath }: ClusterNode, byDefault: string): HostListener[] {
  return mappingsOf(fields["extraPortMappings"]).flatMap((entry, index): HostListener[] => {
    const path = `${nodePath}.extraPortMappings[${index}]`;
    const [hostPort, nodePort] = [readPort(entry, "hostPort", path), readPort(entry, "containerPort", path, 1)];
    const listenAddress = readAddress(entry, "listenAddress", path, byDefault);
    const protocol = textOf(entry["protocol"]).toLowerCase() || "tcp";
    consume(true, entry, "hostPort", "containerPort", "listenAddress");
    if (protocol !== "tcp" && protocol !== "udp") return [];
    consume(true, entry, "protocol");
    return [{ path, mapping: { listenAddress, hostPort, protocol, node: ordinal, nodePort } }];
  });
}

/** 0 and -1 ask for any free port. */
function readPort(from: Mapping, key: string, path: string, min = -1): number {
  const port = numberOf(from[key] ?? "0");
  if (!Number.isInteger(port) || port < min || port > 65_535) throw new Error(`${path}.${key}: invalid port number: ${from[key] ?? 0}`);
  return Math.max(port, 0);
}

function readAddress(from: Mapping, key: string, path: string, byDefault: string): string {
  const address = textOf(from[key]) || byDefault;
  if (isIP(address) === 0) throw new Error(`${path}.${key}: invalid listen address: ${address}`);
  return address;
}

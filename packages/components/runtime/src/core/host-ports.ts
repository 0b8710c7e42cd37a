// Kernel rules that give ports of the node to pods. Pure.
//
// H1. The rules are one table, replaced as a whole: what a crash left is gone with the next change.
// H2. Only packets from the node itself may carry its loopback addresses, although pods' links route them back.
// H3. The table is flushed, not deleted. Removing a hook makes the kernel drop all queued packets of the node.
// Source: the CNI plugin portmap.
import type { Flow } from "@lenj/syscalls";
import { mapsPorts } from "./cni/network-list.js";
import { addressesOfSandbox, type SandboxRecord } from "./records.js";

export interface HostPort {
  readonly podIP: string;
  readonly protocol: "tcp" | "udp" | "sctp";
  readonly containerPort: number;
  readonly hostPort: number;
  /** Undefined: every address of the node. */
  readonly hostIP: string | undefined;
}

export const hostPortTable = "lenj-hostports";

/** By the CRI's numbers. */
const protocols = ["tcp", "udp", "sctp"] as const;

/** Host ports of pods that run, the youngest pod's first: it takes over a port that an ending one still holds. */
export function observeHostPorts(records: Iterable<SandboxRecord>): HostPort[] {
  return [...records]
    .filter((record) => record.state.name === "ready" && record.ip !== "" && !(record.cni !== undefined && mapsPorts(record.cni.list)))
    .sort((a, b) => (a.createdAt < b.createdAt ? 1 : a.createdAt > b.createdAt ? -1 : 0))
    .flatMap((record) => addressesOfSandbox(record).flatMap((podIP) => portsOf(podIP, record.config)));
}

function portsOf(podIP: string, { portMappings }: SandboxRecord["config"]): HostPort[] {
  return portMappings.flatMap(({ protocol, containerPort, hostPort, hostIp }): HostPort[] => {
    const name = protocols[protocol];
    // An address of the node serves its own family.
    if (hostPort <= 0 || name === undefined || (hostIp !== "" && isIPv6(hostIp) !== isIPv6(podIP))) return [];
    return [{ podIP, protocol: name, containerPort, hostPort, hostIP: everywhere.has(hostIp) ? undefined : hostIp }];
  });
}

/**
 * UDP flows to a host port that do not lead to its pod: a steady sender would stay with the pod before, or with the node itself, for ever.
 * `former`: the ports before the change.
 */
export function planStaleFlows(
  ports: readonly HostPort[],
  former: readonly HostPort[],
  flows: readonly Flow[],
  nodeIPs: readonly string[],
): Flow[] {
  return flows.filter(({ protocol, serviceIP, servicePort, endpointIP }) => {
    const isMeant = (port: HostPort): boolean =>
      port.protocol === "udp" &&
      port.hostPort === servicePort &&
      isIPv6(port.podIP) === isIPv6(serviceIP) &&
      (port.hostIP ?? serviceIP) === serviceIP;
    if (protocol !== "udp" || !(nodeIPs.includes(serviceIP) || serviceIP.startsWith("127."))) return false;
    const now = ports.find(isMeant);
    return now === undefined ? former.some(isMeant) : now.podIP !== endpointIP;
  });
}

const everywhere: ReadonlySet<string> = new Set(["", "0.0.0.0", "::"]);
const isIPv6 = (address: string): boolean => address.includes(":");

/** An nftables script that makes these the only host ports. `hasIPv6`: there are such, or were. */
export function formatHostPorts(ports: readonly HostPort[], hasIPv6 = false): string {
  const [ipv4, ipv6] = [ports.filter(({ podIP }) => !isIPv6(podIP)), ports.filter(({ podIP }) => isIPv6(podIP))];
  return `${formatFamily(ipv4, { ip: "ip", loopback: "127.0.0.0/8" })}${hasIPv6 ? formatFamily(ipv6, { ip: "ip6", loopback: "::1" }) : ""}`;
}

function formatFamily(ports: readonly HostPort[], { ip, loopback }: { readonly ip: "ip" | "ip6"; readonly loopback: string }): string {
  const table = `${ip} ${hostPortTable}`;
  if (ports.length === 0) return `add table ${table}\nflush table ${table}\n`;
  const forward = ports.map(({ podIP, protocol, containerPort, hostPort, hostIP }) => {
    const address = hostIP === undefined ? "" : `${ip} daddr ${hostIP} `;
    return `${address}${protocol} dport ${hostPort} dnat to ${isIPv6(podIP) ? `[${podIP}]` : podIP}:${containerPort}`;
  });
  const masquerade = [...new Set(ports.map(({ podIP }) => podIP))].flatMap((pod) =>
    [loopback, pod].map((source) => `${ip} saddr ${source} ${ip} daddr ${pod} masquerade`),
  );
  const chains: [name: string, hook: string, rules: readonly string[]][] = [
    ["host-ports", "", forward],
    ["own-clients", "", masquerade],
    ["raw-prerouting", "filter hook prerouting priority -300", [`iifname != "lo" ${ip} daddr ${loopback} drop`]],
    ["nat-prerouting", "nat hook prerouting priority -100", ["fib daddr type local jump host-ports"]],
    ["nat-output", "nat hook output priority -100", ["fib daddr type local jump host-ports"]],
    ["nat-postrouting", "nat hook postrouting priority 100", ["jump own-clients"]],
  ];
  const lines = chains.flatMap(([name, hook, rules]) => [
    `add chain ${table} ${name}${hook === "" ? "" : ` { type ${hook}; }`}`,
    ...rules.map((rule) => `add rule ${table} ${name} ${rule}`),
  ]);
  return `add table ${table}\ndelete table ${table}\nadd table ${table}\n${lines.join("\n")}\n`;
}

// What a lab reaches of its host through relays: the loopback ports that the user named, the DNS servers, and other kind clusters. Pure.
import { hostAddressAt } from "@lenj/base";
import { apiserverPorts, nodeAddress, ordinals } from "./addresses.js";
import type { HostPort, LabConfig } from "./config.js";
import { internalNameOf, kindNodeName } from "./kind-cluster.js";

/** A socket on the lab's network, and what it leads to: the same port on the host's loopback, the host's nth DNS server, or kind's API servers. */
export interface HostRelay extends HostPort {
  readonly address: string;
  readonly nameServer?: number;
}

export type HostAccess = Pick<LabConfig, "hasEgress" | "allowedHostPorts" | "kind">;

export const hostName = "host.lenj.internal";
export const hostAddress = hostAddressAt(0, 2);
export const forwarderAddress = hostAddressAt(0, 3);
/** Leads to the API server of the kind cluster that the TLS client names. */
export const kindClustersAddress = hostAddressAt(0, 4);
/** One for each server that resolv.conf(5) can name, so that cluster DNS can go on to the next. */
const forwarderPorts = [53, 54, 55];

export const formatHostPort = ({ port, protocol }: HostPort): string => (protocol === "tcp" ? `${port}` : `${port}/udp`);

export function hostRelaysOf({ hasEgress, allowedHostPorts = [], kind }: HostAccess): HostRelay[] {
  const forwarders = forwarderPorts.flatMap((port, nameServer) =>
    (["udp", "tcp"] as const).map((protocol) => ({ address: forwarderAddress, port, protocol, nameServer })),
  );
  return [
    ...(hasEgress === true ? forwarders : []),
    ...allowedHostPorts.map((port) => ({ ...port, address: hostAddress })),
    ...(kind === undefined ? [] : [{ address: kindClustersAddress, port: apiserverPorts.rest, protocol: "tcp" as const }]),
  ];
}

export const reachesHost = (config: HostAccess): boolean => hostRelaysOf(config).length > 0;

/** `saved` with what `current` lets pods reach: going back to a snapshot does not undo that choice. */
export function withAccessOf(current: LabConfig, saved: LabConfig): LabConfig {
  const isAccess = (key: string): boolean =>
    ["egress", "hasEgress", "usesSlirp", "allowedHostPorts", "registryLogins", "isolateNodes"].includes(key);
  const entries = [...Object.entries(saved).filter(([key]) => !isAccess(key)), ...Object.entries(current).filter(([key]) => isAccess(key))];
  return Object.fromEntries(entries) as LabConfig;
}

/** Docker resolves the names of kind's nodes, also those of other clusters. */
const kindHostsOf = ({ kind, nodes }: LabConfig): string[] =>
  kind === undefined
    ? []
    : [
        ...ordinals(nodes).map((n) => `${kindNodeName(n, kind)}=${nodeAddress(n, { kind })}`),
        `${internalNameOf("*")}=${kindClustersAddress}`,
      ];

/** Flags of cluster DNS. */
export const hostDNSArgsOf = (config: LabConfig): string[] => [
  ...(config.hasEgress === true ? [`--forward=${forwarderPorts.map((port) => `${forwarderAddress}:${port}`).join()}`] : []),
  ...(reachesHost(config) ? [`--hosts=${[`${hostName}=${hostAddress}`, ...kindHostsOf(config)].join()}`] : []),
];

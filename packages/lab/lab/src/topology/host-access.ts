// What a lab reaches of its host through relays: the loopback ports that the user named, and the DNS servers. Pure.
import { hostAddressAt } from "@lenj/base";
import { type HostPort, hostsFileOf, type LabConfig, type LabPaths } from "./config.js";

/** A socket on the lab's network, and what it leads to: the same port on the host's loopback, or the host's nth DNS server. */
export interface HostRelay extends HostPort {
  readonly address: string;
  readonly nameServer?: number;
}

export type HostAccess = Pick<LabConfig, "hasEgress" | "allowedHostPorts" | "kind">;

export const hostName = "host.lenj.internal";
export const hostAddress = hostAddressAt(0, 2);
export const forwarderAddress = hostAddressAt(0, 3);
/** One for each server that resolv.conf(5) can name, so that cluster DNS can go on to the next. */
const forwarderPorts = [53, 54, 55];

export const formatHostPort = ({ port, protocol }: HostPort): string => (protocol === "tcp" ? `${port}` : `${port}/udp`);

export function hostRelaysOf({ hasEgress, allowedHostPorts = [] }: HostAccess): HostRelay[] {
  const forwarders = forwarderPorts.flatMap((port, nameServer) =>
    (["udp", "tcp"] as const).map((protocol) => ({ address: forwarderAddress, port, protocol, nameServer })),
  );
  return [...(hasEgress === true ? forwarders : []), ...allowedHostPorts.map((port) => ({ ...port, address: hostAddress }))];
}

/** Whether its hosts resolve names outside the cluster. Those of a kind cluster resolve each other's. */
export const reachesHost = (config: HostAccess): boolean => config.kind !== undefined || hostRelaysOf(config).length > 0;

/** `saved` with what `current` lets pods reach: going back to a snapshot does not undo that choice. */
export function withAccessOf(current: LabConfig, saved: LabConfig): LabConfig {
  const isAccess = (key: string): boolean =>
    ["egress", "hasEgress", "usesSlirp", "allowedHostPorts", "registryLogins", "isolateNodes"].includes(key);
  const entries = [...Object.entries(saved).filter(([key]) => !isAccess(key)), ...Object.entries(current).filter(([key]) => isAccess(key))];
  return Object.fromEntries(entries) as LabConfig;
}

/** Flags of cluster DNS. */
export const hostDNSArgsOf = (config: LabConfig, paths: LabPaths): string[] => [
  ...(config.hasEgress === true ? [`--forward=${forwarderPorts.map((port) => `${forwarderAddress}:${port}`).join()}`] : []),
  ...(reachesHost(config) ? [`--hosts=${hostName}=${hostAddress}`] : []),
  ...(config.kind === undefined ? [] : [`--hosts-file=${hostsFileOf(paths)}`]),
];

// The addresses and routes of the lab's bridge and of each host, as lines for `ip -batch`. Pure.
import { labRanges } from "@lenj/base";
import { remoteBridgeAddress } from "../../../remote-hosts/link.js";
import { loadBalancerRangeOf, nodeRangeOf, privateRangesOf, publicAddressOf } from "../../../shared-network/plan.js";
import { addressIPv6Of, addressPlan } from "../../../topology/addresses.js";
import type { LabConfig } from "../../../topology/config.js";
import { rangesOf } from "../../../topology/ranges.js";
import type { Host } from "../../../topology/spec.js";

const { bridge, prefixLength, prefixLengthIPv6 } = addressPlan;

/** That of a host's two addresses which has the family of `range`. */
export const inFamilyOf = (range: string, address: string): string => (range.includes(":") ? addressIPv6Of(address) : address);

const viaBridge = (range: string): string => `route add ${range} via ${inFamilyOf(range, addressPlan.address)}`;

/** Nobody else can have the IPv6 address, so it is usable at once. */
const addressLines = (address: string, device: string, { hasIPv6 }: Pick<LabConfig, "hasIPv6">): string[] => [
  `addr replace ${address}/${prefixLength} dev ${device}`,
  ...(hasIPv6 === true ? [`addr replace ${addressIPv6Of(address)}/${prefixLengthIPv6} dev ${device} nodad`] : []),
];

/** Locally made packets need a route before the rules for Services rewrite their destination. */
const serviceLines = (address: string, device: string, config: LabConfig): string[] =>
  rangesOf(config).services.map((range) => `route add ${range} dev ${device} src ${inFamilyOf(range, address)}`);

/** Other clusters have the same private addresses, so a host uses its own only within the cluster. */
function publicLines(address: string, device: string, config: LabConfig): string[] {
  if (config.kind === undefined) return [];
  const shown = publicAddressOf(address, config);
  return [
    `addr add ${shown}/32 dev ${device}`,
    `route replace ${labRanges.hosts} dev ${device} src ${shown}`,
    ...[...privateRangesOf(config), nodeRangeOf(config), loadBalancerRangeOf(config)].map(
      (range) => `route add ${range} dev ${device} src ${address}`,
    ),
  ];
}

export function formatBridgeLines(config: LabConfig): string[] {
  const up = `link set ${bridge} up`;
  // The rest of the lab's network, with its registry and gateway, is on another machine.
  if (config.member !== undefined) return [`addr add ${remoteBridgeAddress(config.member.link)}/${prefixLength} dev ${bridge}`, up];
  return [
    up,
    ...addressLines(addressPlan.address, bridge, config),
    `addr add ${addressPlan.ingressAddress}/32 dev ${bridge}`,
    // Marked as deprecated, so that it is the source address only of connections that ask for it.
    ...(config.hasIPv6 === true ? [`addr add ${addressIPv6Of(addressPlan.ingressAddress)}/128 dev ${bridge} nodad preferred_lft 0`] : []),
    `route add local ${addressPlan.gatewayRange} dev lo`,
    ...serviceLines(addressPlan.address, bridge, config),
    ...publicLines(addressPlan.address, bridge, config),
  ];
}

/** In the host's namespace. */
export function formatHostLines(host: Host, config: LabConfig): string[] {
  if (host.kind === "cluster" || host.kind === "client")
    return [`link add ${bridge} type bridge forward_delay 0`, `link set eth0 master ${bridge} up`, `link set ${bridge} up`];
  // CNI plugins and kind's scripts find a node's interface by its default route, and a plugin may give pods any addresses.
  const hasDefault = config.hasEgress || config.lacksPodNetwork || config.kind !== undefined;
  const defaults = [...(hasDefault ? ["default"] : []), ...(config.lacksPodNetwork && config.hasIPv6 ? ["::/0"] : [])];
  return [
    "link set lo up",
    "link set eth0 up",
    ...addressLines(host.address, "eth0", config),
    ...(host.aliases ?? []).map((address) => `addr add ${address}/${prefixLength} dev eth0`),
    ...(host.range === undefined ? [] : [`route add local ${host.range} dev lo`]),
    ...(host.kind === "node" ? serviceLines(host.address, "eth0", config) : rangesOf(config).pods.map(viaBridge)),
    ...(host.kind === "node" ? [] : publicLines(host.address, "eth0", config)),
    ...defaults.map(viaBridge),
  ];
}

/** Nothing passes from one such port to another. */
export const formatIsolatedPort = (link: string): string[] => [
  `link set ${link} master ${bridge}`,
  `link set ${link} type bridge_slave isolated on`,
  `link set ${link} up`,
];

/** In the namespace of the host's programs. A fixed MAC address keeps the bridge from taking that of a port, which may go. */
export const formatClientLines = (address: string): string[] => [
  "link set lo up",
  `link add ${bridge} address 02:00:00:00:1f:${Number(address.split(".")[3]).toString(16)} type bridge forward_delay 0`,
  `link set ${bridge} up`,
  ...addressLines(address, bridge, {}),
];

/** There, for its link to a lab. */
export function formatClientLink(link: string, address: string, config: LabConfig): string[] {
  const { pods, services } = rangesOf(config);
  return [
    ...formatIsolatedPort(link),
    ...addressLines(address, bridge, config),
    // The program may add routes of its own, as on a host.
    ...[...pods, ...services].map((range) => `route replace unreachable ${range} metric 10000`),
  ];
}

// The addresses and routes of the lab's bridge and of each host, as lines for `ip -batch`. Pure.
import { remoteBridgeAddress } from "../../../remote-hosts/link.js";
import { addressIPv6Of, addressPlan } from "../../../topology/addresses.js";
import type { LabConfig } from "../../../topology/config.js";
import { rangesOf } from "../../../topology/ranges.js";
import type { Host } from "../../../topology/spec.js";

const { bridge, prefixLength, prefixLengthIPv6 } = addressPlan;

/** That of a host's two addresses which has the family of `range`. */
export const inFamilyOf = (range: string, address: string): string => (range.includes(":") ? addressIPv6Of(address) : address);

/** Nobody else can have the IPv6 address, so it is usable at once. */
const addressLines = (address: string, device: string, { hasIPv6 }: LabConfig): string[] => [
  `addr add ${address}/${prefixLength} dev ${device}`,
  ...(hasIPv6 === true ? [`addr add ${addressIPv6Of(address)}/${prefixLengthIPv6} dev ${device} nodad`] : []),
];

/** Locally made packets need a route before the rules for Services rewrite their destination. */
const serviceLines = (address: string, device: string, config: LabConfig): string[] =>
  rangesOf(config).services.map((range) => `route add ${range} dev ${device} src ${inFamilyOf(range, address)}`);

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
  ];
}

/** In the host's namespace. */
export function formatHostLines(host: Host, config: LabConfig): string[] {
  const viaBridge = (range: string): string => `route add ${range} via ${inFamilyOf(range, addressPlan.address)}`;
  // A CNI plugin finds a node's interface by its default route, and may give pods any addresses.
  const defaults =
    config.lacksPodNetwork && config.hasIPv6 ? ["default", "::/0"] : config.lacksPodNetwork || config.hasEgress ? ["default"] : [];
  return [
    "link set lo up",
    "link set eth0 up",
    ...addressLines(host.address, "eth0", config),
    ...(host.aliases ?? []).map((address) => `addr add ${address}/${prefixLength} dev eth0`),
    ...(host.range === undefined ? [] : [`route add local ${host.range} dev lo`]),
    ...(host.kind === "node" ? serviceLines(host.address, "eth0", config) : rangesOf(config).pods.map(viaBridge)),
    ...defaults.map(viaBridge),
  ];
}

// The network that a user's kind clusters share, and on which programs of the host can be clients. Pure.
//
// S1. All clusters have the same subnet. Each has a block of addresses that no other running cluster has: those of its nodes, of its load
//     balancers, and a public address for each other host. Its other addresses are private, and the same in all clusters.
// S2. Nothing with a private sender leaves a cluster, not even ARP.
// S3. Two clusters route each other's pods and Services only while each names the other.

import { hostAddressAt, isInRange, labRanges } from "@lenj/base";
import { addressIPv6Of, addressPlan, groupNodeAddress, nodeAddress, ordinals } from "../topology/addresses.js";
import type { KindCluster, LabConfig } from "../topology/config.js";
import { overlaps, rangesOf } from "../topology/ranges.js";
import type { PodRoutes } from "../topology/spec.js";

export type ClusterConfig = LabConfig & { readonly kind: KindCluster };

type Placed = Pick<LabConfig, "kind">;

const blocksMax = 32;
/** The bridge of this name has the programs of the host behind it. */
export const clientHost = "client";

export const blockOf = ({ kind }: Placed): number => kind?.block ?? 0;

/** The name of a cluster's lab, and of the host behind which other clusters reach it. */
export const peerNameOf = ({ name }: KindCluster): string => `kind-${name}`;

/** That of the last start if possible, and else one that no stopped cluster will want back. */
export function chooseBlock(last: number | undefined, running: readonly number[], stopped: readonly number[]): number {
  const free = Array.from({ length: blocksMax }, (_, block) => block).filter((block) => !running.includes(block));
  const block = free.find((one) => one === last) ?? free.find((one) => !stopped.includes(one)) ?? free[0];
  if (block === undefined) throw new Error(`Cannot run more than ${blocksMax} kind clusters at once. Delete one first.`);
  return block;
}

const publicAt = (config: Placed, fourth: number): string => hostAddressAt(160 + blockOf(config), fourth);

/** S1. The address by which other clusters know the bridge or a control plane host. */
export const publicAddressOf = (address: string, config: Placed): string => publicAt(config, Number(address.split(".")[3]));

/** As Docker derives it. A cluster that starts again then has the addresses that its peers remember. */
export const macAddressOf = (address: string): string =>
  ["02:42", ...address.split(".").map((byte) => Number(byte).toString(16).padStart(2, "0"))].join(":");

export const clientAddresses = ordinals(250).map((n) => hostAddressAt(31, n));

export const loadBalancerRangeOf = (config: Placed): string =>
  config.kind === undefined ? labRanges.loadBalancers : `${hostAddressAt(64 + 2 * blockOf(config), 0)}/23`;

export const nodeRangeOf = (config: Placed): string => `${nodeAddress(0, config)}/24`;

/** S1. Those of the control plane and of Gateways, and of whatever further nodes the lab has. Users may announce all others. */
export const privateRangesOf = ({ joinAddress, nodeGroups, fakeNodes }: LabConfig): string[] => [
  `${hostAddressAt(0, 0)}/25`,
  addressPlan.gatewayRange,
  ...(joinAddress === undefined ? [] : [`${hostAddressAt(2, 0)}/23`]),
  ...(nodeGroups === undefined ? [] : [`${groupNodeAddress(0)}/24`, labRanges.fakeGroupNodes]),
  ...(fakeNodes === undefined ? [] : [labRanges.fakeNodes]),
];

export const isPrivate = (address: string, config: LabConfig): boolean =>
  privateRangesOf(config).some((range) => isInRange(address, range));

/** S2. For nft beside the bridge through which a cluster reaches another, or the clients. */
export function formatPrivacyRules(config: LabConfig): string {
  const ipv4 = privateRangesOf(config).join(", ");
  const ipv6 = [0, 2, 3, 4].map((third) => `${addressIPv6Of(hostAddressAt(third, 0))}/112`);
  return `table bridge lenj {
  chain forward {
    type filter hook forward priority -200;
    arp saddr ip { ${ipv4} } drop
    ip saddr { ${ipv4} } drop
    ip6 saddr { ${ipv6.join(", ")} } drop
  }
}\n`;
}

/** For nft beside the lab's bridge. Questions for the cluster's own addresses do not go to `port`, where a partition would count them. */
export function formatQuietPort(port: string, config: LabConfig): string {
  const rule = `oifname "${port}" arp daddr ip { ${[...privateRangesOf(config), nodeRangeOf(config)].join(", ")} } drop`;
  const chainOf = (hook: string): string => `chain ${hook} { type filter hook ${hook} priority -250; ${rule}; }`;
  return `table bridge lenj-quiet {\n${chainOf("forward")}\n${chainOf("output")}\n}\n`;
}

const routedRangesOf = (config: LabConfig): string[] => [...rangesOf(config).pods, ...rangesOf(config).services];

/** S3 */
export const areConnected = (one: ClusterConfig, other: ClusterConfig): boolean =>
  one.kind.connectedTo?.includes(other.kind.name) === true && other.kind.connectedTo?.includes(one.kind.name) === true;

/** A cluster's nodes route by destination alone, so its own ranges and those of all its peers must differ. */
export function findOverlap(clusters: readonly ClusterConfig[]): string | undefined {
  const ranges = clusters.flatMap((config) => routedRangesOf(config).map((range) => ({ range, name: config.kind.name })));
  for (const [position, one] of ranges.entries()) {
    const other = ranges.slice(position + 1).find(({ range }) => overlaps(one.range, range));
    if (other !== undefined) return `${one.range} of the cluster ${one.name} overlaps ${other.range} of the cluster ${other.name}`;
  }
  return undefined;
}

/** Of a route's destination. A CNI plugin may use other addresses, and another cluster may use those too. */
export const isInPodSubnet = (range: string, config: LabConfig): boolean =>
  rangesOf(config).pods.some((subnet) => isInRange(range.replace(/\/.*/, ""), subnet));

export const isLoadBalancer = (range: string, config: Placed): boolean => isInRange(range.replace(/\/.*/, ""), loadBalancerRangeOf(config));

/** The routes by which a cluster's hosts reach a peer. Its entrance for Services also forwards what no node can take directly. */
export function planPeerRoutes(own: ClusterConfig, peer: ClusterConfig, podRoutes: PodRoutes, entrances: PodRoutes): PodRoutes {
  const [balancers, entrance] = [[...entrances].filter(([range]) => isLoadBalancer(range, peer)), entrances.get(loadBalancerRangeOf(peer))];
  const forwarded = entrance === undefined ? [] : routedRangesOf(peer).map((range): [string, string] => [range, entrance]);
  const pods = [...podRoutes].filter(([range, node]) => isInPodSubnet(range, peer) && !isPrivate(node, peer));
  const routes = [...balancers, ...(areConnected(own, peer) ? [...forwarded, ...pods] : [])];
  return new Map(routes.filter(([range]) => own.hasIPv6 === true || !range.includes(":")));
}

/** What a fault on a pod takes for the peer. */
export const peerRangesOf = (own: ClusterConfig, peer: ClusterConfig): string[] => [
  nodeRangeOf(peer),
  `${addressIPv6Of(nodeAddress(0, peer))}/112`,
  `${publicAt(peer, 0)}/24`,
  loadBalancerRangeOf(peer),
  ...(findOverlap([own, peer]) === undefined ? routedRangesOf(peer) : []),
];

/**
 * For nft on a node: pods keep their addresses on the way to a connected cluster's pods. The first translation of a connection is the
 * only one, so this overrides the masquerading of any pod network.
 */
export function formatKeptSources(own: ClusterConfig, connected: readonly ClusterConfig[]): string {
  const rules = connected.flatMap((peer) =>
    rangesOf(own).pods.flatMap((from, position) => {
      const [ip, to] = [position === 0 ? "ip" : "ip6", rangesOf(peer).pods[position]];
      return to === undefined ? [] : `${ip} saddr ${from} ${ip} daddr ${to} snat ${ip} to ${ip} saddr`;
    }),
  );
  const table = "inet lenj-clusters";
  return [
    `add table ${table}`,
    `add chain ${table} postrouting { type nat hook postrouting priority 80; }`,
    `flush chain ${table} postrouting`,
    ...rules.map((rule) => `add rule ${table} postrouting ${rule}`),
  ].join("\n");
}

/** One direction of a partition between a host and another cluster. */
export interface RelayedCut {
  /** Of its counter. */
  readonly name: string;
  readonly from: readonly string[];
  readonly to: readonly string[];
}

export const cutTable = "inet lenj-cuts";

/**
 * For nft on a node. It relays between another cluster and the hosts of its own, for Services and the control plane's ports, and gives such
 * packets its own address. So the bridge cannot tell whose they are. The counters outlast the rules.
 */
export function formatRelayedCuts(cuts: readonly RelayedCut[]): string {
  const rules = cuts.flatMap(({ name, from, to }) =>
    (["ip", "ip6"] as const).flatMap((ip) => {
      const [sources, destinations] = [from, to].map((ranges) => ranges.filter((one) => one.includes(":") === (ip === "ip6")).join(", "));
      return sources && destinations ? `${ip} saddr { ${sources} } ${ip} daddr { ${destinations} } counter name "${name}" drop` : [];
    }),
  );
  return [
    `add table ${cutTable}`,
    `add chain ${cutTable} forward { type filter hook forward priority -50; }`,
    `flush chain ${cutTable} forward`,
    ...cuts.map(({ name }) => `add counter ${cutTable} ${name}`),
    ...rules.map((rule) => `add rule ${cutTable} forward ${rule}`),
  ].join("\n");
}

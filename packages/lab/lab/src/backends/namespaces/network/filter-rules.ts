// The nftables rules for partitions and packet loss. Hosts are named by their ports on the bridge. Pure.
//
// Normally the bridge drops the packets. Kernels without the bridge family, such as WSL2's, have each receiver drop them by the sender's MAC address.
import { hostAddressAt } from "@lenj/base";
import type { Ranges } from "../../../topology/ranges.js";
import { lossMatch } from "../../faults/network/link-plan.js";

/** Stands for the bridge's own interface, where the ingress, load balancers and experiments send from. */
export const bridgePort = "bridge";

/**
 * The packets between a host and the bridge's own interface that can be lost: those of pods, egress and the host's ports, but not of the
 * registry or `lenj` commands. No packet matches twice.
 */
function lossyOf({ pods: [ipv4, ipv6], services }: Ranges): Record<"fromHost" | "toHost", string[]> {
  const hosts = `${hostAddressAt(0, 0)}/31, ${hostAddressAt(0, 4)}-${hostAddressAt(255, 255)}`;
  const matches = (side: "s" | "d", other: "s" | "d"): string[] => [
    `ip ${side}addr ${ipv4}`,
    ...(ipv6 === undefined ? [] : [`ip6 ${side}addr ${ipv6}`]),
    `ip ${side}addr != ${ipv4} ip ${other}addr != { ${hosts}, ${services[0]}, ${ipv4} }`,
  ];
  return { fromHost: matches("s", "d"), toHost: matches("d", "s") };
}

export interface Drops {
  readonly blocked: readonly (readonly [from: string, to: string])[];
  readonly lossPercent: ReadonlyMap<string, number>;
}

/** The names of the counters. */
export const blockedCounter = (from: string, to: string): string => `${from} to ${to}`;
export const lossCounter = (port: string): string => `loss ${port}`;

const drop = (counter: string): string => `counter drop comment "${counter}"`;

/** From the output of `nft list table`. */
export const parseCounters = (listing: string): [name: string, packets: number][] =>
  [...listing.matchAll(/counter packets (\d+) bytes \d+ (?:drop )?comment "([^"]*)"/g)].map(([, packets, name = ""]) => [
    name,
    Number(packets),
  ]);

const jumps = (matches: readonly string[]): string => matches.map((match) => `${match} jump loss;`).join(" ");

/** Every interface sends these by itself. As hits they would show traffic where there was none. */
const chatter = "icmpv6 type { nd-router-solicit, mld-listener-report, mld2-listener-report } accept;";

/** The chains run before br_netfilter, which has priority 0 and skips other hooks of that priority, depending on their order. */
export const formatBridgeTable = (ranges: Ranges): string => `table bridge lenj {
  chain blocked { }
  chain unheard { }
  chain unreached { }
  chain loss { }
  chain input { type filter hook input priority -200; policy accept; ${chatter} jump unheard; ${jumps(lossyOf(ranges).fromHost)} }
  chain output { type filter hook output priority -200; policy accept; ${chatter} jump unreached; ${jumps(lossyOf(ranges).toHost)} }
  chain forward { type filter hook forward priority -200; policy accept; ${chatter} jump blocked; jump loss; }
}`;

/** Replaces the content of that table in one transaction. */
export function formatBridgeRules({ blocked, lossPercent }: Drops): string {
  const matchOf = (from: string, to: string): string => {
    if (to === bridgePort) return `unheard iifname "${from}"`;
    return from === bridgePort ? `unreached oifname "${to}"` : `blocked iifname "${from}" oifname "${to}"`;
  };
  const rules = [
    ...blocked.map(([from, to]) => `${matchOf(from, to)} ${drop(blockedCounter(from, to))}`),
    ...[...lossPercent].flatMap(([port, percent]) =>
      ["iifname", "oifname"].map((side) => `loss ${side} "${port}" ${lossMatch(percent)} ${drop(lossCounter(port))}`),
    ),
  ];
  const chains = ["blocked", "unheard", "unreached", "loss"];
  return [...chains.map((chain) => `flush chain bridge lenj ${chain}`), ...rules.map((rule) => `add rule bridge lenj ${rule}`)].join("\n");
}

/** Replaces the table in one receiver's network namespace. The chain runs before defragmentation and connection tracking. */
export function formatReceiverRules(
  receiver: string,
  { blocked, lossPercent }: Drops,
  macOf: (port: string) => string,
  ranges: Ranges,
): string {
  const lossy = lossyOf(ranges);
  // With br_netfilter, the bridge's namespace also sees the packets between hosts.
  const arrives = receiver === bridgePort ? `ether daddr ${macOf(bridgePort)}` : 'iifname "eth0"';
  const sendersOf = (port: string): string[] => {
    if (receiver === bridgePort) return lossy.fromHost.map((match) => `${macOf(port)} ${match}`);
    if (port !== receiver) return [macOf(port)];
    return [`!= ${macOf(bridgePort)}`, ...lossy.toHost.map((match) => `${macOf(bridgePort)} ${match}`)];
  };
  const rules = [
    ...blocked.filter(([, to]) => to === receiver).map(([from, to]) => `${macOf(from)} ${drop(blockedCounter(from, to))}`),
    ...[...lossPercent].flatMap(([port, percent]) =>
      sendersOf(port).map((match) => `${match} ${lossMatch(percent)} ${drop(lossCounter(port))}`),
    ),
  ];
  return [
    "add table inet lenj-faults",
    "add chain inet lenj-faults arriving { type filter hook prerouting priority -450; }",
    "flush chain inet lenj-faults arriving",
    ...rules.map((rule) => `add rule inet lenj-faults arriving ${arrives} ether saddr ${rule}`),
  ].join("\n");
}

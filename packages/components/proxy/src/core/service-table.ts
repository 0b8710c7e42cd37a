// The table of service rules: what every packet meets, and the scripts that install it. Pure.
//
// Fixed chains look packets up in verdict maps (address and port; node port) whose entries go to a chain that picks an endpoint.
//
// Most cluster IPs share one such chain, and have their first, second, ... endpoint in a map each. A chain of their own would make every change
// cost by the number of Services: nft lists all chains before it acts, and the kernel checks all of them after a new rule.
import { type IPFamily, wordsOf } from "./ip-family.js";
import { declare, emptyContent, formatChange, formatReplacement, type TableContent, type TableLayout } from "./nft-table.js";
import type { Protocol } from "./service-map.js";

export const tableName = "lenj-proxy";
/** Packets with this mark leave with the node's own address as source. */
export const masqueradeMark = "0x4000";

export interface RulePlanOptions {
  /** All pods' addresses; traffic from outside of it to a service is masqueraded. Empty: nothing is known of them. */
  readonly clusterCIDR: string;
  /** Those of the ServiceCIDRs. Traffic to an address in them that no Service has is dropped. */
  readonly serviceRanges?: readonly string[];
  /** Addresses of this node that serve node ports. */
  readonly nodeIPs: readonly string[];
  /** Whether its other addresses do too, as in kube-proxy's default mode. */
  readonly servesAllAddresses?: boolean;
  /** Of all addresses here; default: IPv4. */
  readonly family?: IPFamily;
  /** Whether the kernel has nft_numgen; default: true. */
  readonly hasNumgen?: boolean;
}

/** Matches one in `count` packets. `meta random` is part of nf_tables itself; iptables-translate uses it for `-m statistic`. */
export function oneIn(count: number, { hasNumgen = true }: RulePlanOptions): string {
  if (count === 1) return "";
  return hasNumgen ? ` numgen random mod ${count} 0` : ` meta random & 2147483647 < ${Math.round(2 ** 31 / count)}`;
}

export type RuleSet = TableContent;
export const emptyRuleSet: RuleSet = emptyContent;

/** ADDRESS stands for the family's type of addresses, here and in the chains IP for its headers and TO_NODE for the addresses of node ports. */
const maps = {
  "cluster-ips": "set { type ADDRESS; }",
  "service-ips": "map { type ADDRESS . inet_proto . inet_service : verdict; }",
  "service-nodeports": "map { type inet_proto . inet_service : verdict; }",
  "no-endpoint-services": "map { type ADDRESS . inet_proto . inet_service : verdict; }",
  "no-endpoint-nodeports": "map { type inet_proto . inet_service : verdict; }",
  "firewall-ips": "map { type ADDRESS . inet_proto . inet_service : verdict; }",
  hairpin: "set { type ADDRESS . ADDRESS; }",
} as const;

/** So many endpoints of a service port have a map, or a rule, each. */
export const placesMax = 16;
const places = Array.from({ length: placesMax }, (_, offset) => offset + 1);
const placeDeclaration = "{ type ADDRESS . inet_proto . inet_service : ADDRESS . inet_service; }";
const protocols: readonly Protocol[] = ["tcp", "udp", "sctp"];

export type MapName = keyof typeof maps | `endpoint-${number}`;
/** `place`: from 1. */
export const placeMap = (place: number): MapName => `endpoint-${place}`;
export const mapNames: readonly MapName[] = [...(Object.keys(maps) as MapName[]), ...places.map(placeMap)];
export const sharedChain = (protocol: Protocol): string => `svc-${protocol}`;

/** What is done for a cluster IP before an endpoint is picked. */
export function masqueradeFromOutside({ clusterCIDR, family = "IPv4" }: RulePlanOptions): string[] {
  return clusterCIDR === "" ? [] : [`${wordsOf[family].ip} saddr != ${clusterCIDR} meta mark set mark or ${masqueradeMark}`];
}

/** From the last place to the first. One that is empty passes the packet on; each other takes its share of what was left. */
function sharedRules(protocol: Protocol, options: RulePlanOptions): string[] {
  const rule = (place: number): string =>
    `meta l4proto ${protocol}${oneIn(place, options)} dnat IP addr . port to IP daddr . meta l4proto . th dport map @${placeMap(place)}`;
  // The first twice: on older kernels a lookup may find neither the old entry nor the new in the moment in which they change places.
  return [...places.map(rule).reverse(), rule(1)];
}

const layoutOf = (family: IPFamily = "IPv4"): TableLayout => ({ family: wordsOf[family].ip, name: tableName, maps: mapNames });

/** A script that replaces whatever the table held. */
export function formatFullSync(rules: RuleSet, options: RulePlanOptions): string {
  return formatReplacement(layoutOf(options.family), fixedParts(options), rules);
}

/** A script from one rule set to the next; empty when nothing changed. */
export function formatIncrement(installed: RuleSet, desired: RuleSet, family?: IPFamily): string {
  return formatChange(layoutOf(family), installed, desired);
}

interface BaseChain {
  readonly hook: string;
  readonly rules: readonly string[];
}

const outgoingChecks = ["ct state new jump endpoints-check", "ct state new jump cluster-ips-check"];

/** Base chains by name. Destinations are rewritten at -100: what carries a service's address after that has no endpoint. */
const baseChains: Readonly<Record<string, BaseChain>> = {
  "firewall-prerouting": { hook: "type filter hook prerouting priority -110", rules: ["ct state new jump firewall-check"] },
  "firewall-output": { hook: "type filter hook output priority -110", rules: ["ct state new jump firewall-check"] },
  "nat-prerouting": { hook: "type nat hook prerouting priority -100", rules: ["jump services"] },
  "nat-output": { hook: "type nat hook output priority -100", rules: ["jump services"] },
  "nat-postrouting": {
    hook: "type nat hook postrouting priority 100",
    rules: [
      `meta mark and ${masqueradeMark} == ${masqueradeMark} meta mark set mark xor ${masqueradeMark} masquerade fully-random`,
      // Without a Service in between, a node that is an endpoint keeps its source port when it connects to itself.
      "ct status dnat IP saddr . IP daddr @hairpin masquerade fully-random",
    ],
  },
  "filter-forward": { hook: "type filter hook forward priority 0", rules: outgoingChecks },
  "filter-output": { hook: "type filter hook output priority -90", rules: outgoingChecks },
  "filter-input": {
    hook: "type filter hook input priority 0",
    rules: ["ct state new jump loopback-check", "ct state new jump endpoints-check"],
  },
};

const plainChains: Readonly<Record<string, readonly string[]>> = {
  services: ["IP daddr . meta l4proto . th dport vmap @service-ips", "TO_NODE meta l4proto . th dport vmap @service-nodeports"],
  "reject-connection": ["meta l4proto tcp reject with tcp reset", "reject"],
  "endpoints-check": [
    "IP daddr . meta l4proto . th dport vmap @no-endpoint-services",
    "TO_NODE meta l4proto . th dport vmap @no-endpoint-nodeports",
  ],
  "firewall-check": ["IP daddr . meta l4proto . th dport vmap @firewall-ips"],
};

function fixedParts(options: RulePlanOptions): string[] {
  const { nodeIPs, serviceRanges = [], family = "IPv4" } = options;
  const { ip, addressType } = wordsOf[family];
  const layout = layoutOf(family);
  const toLocal = family === "IPv4" ? "fib daddr type local" : "ip6 daddr != ::1 fib daddr type local";
  const toNode = options.servesAllAddresses ? toLocal : "IP daddr @nodeport-ips";
  const add = (kind: string, rest: string): string =>
    declare(
      layout,
      kind,
      rest
        .replace("TO_NODE", toNode)
        .replaceAll(/\bADDRESS\b/g, addressType)
        .replaceAll(/\bIP\b/g, ip),
    );
  const shared = protocols.map(
    (protocol) => [sharedChain(protocol), [...masqueradeFromOutside(options), ...sharedRules(protocol, options)]] as const,
  );
  // A port that the Service does not have, then an address that no Service has.
  const unknown = ["IP daddr @cluster-ips goto reject-connection", ...serviceRanges.map((range) => `IP daddr ${range} drop`)];
  // Node ports on the loopback address need route_localnet, which would let neighbours reach what listens there.
  const loopback = family === "IPv4" ? ["ct status dnat return", 'iif != "lo" ip daddr 127.0.0.0/8 drop'] : [];
  const plain = [...Object.entries({ ...plainChains, "cluster-ips-check": unknown, "loopback-check": loopback }), ...shared];
  const chains = plain.map(([name]) => add("chain", name));
  for (const [name, { hook }] of Object.entries(baseChains)) chains.push(add("chain", `${name} { ${hook}; }`));
  const rules = [...plain, ...Object.entries(baseChains).map(([name, chain]) => [name, chain.rules] as const)];
  return [
    ...Object.entries(maps).map(([name, declaration]) => {
      const [kind = "", ...type] = declaration.split(" ");
      return add(kind, `${name} ${type.join(" ")}`);
    }),
    ...places.map((place) => add("map", `${placeMap(place)} ${placeDeclaration}`)),
    add("set", "nodeport-ips { type ADDRESS; }"),
    ...(nodeIPs.length === 0 ? [] : [add("element", `nodeport-ips { ${nodeIPs.join(", ")} }`)]),
    ...chains,
    ...rules.flatMap(([name, lines]) => lines.map((line) => add("rule", `${name} ${line}`))),
  ];
}

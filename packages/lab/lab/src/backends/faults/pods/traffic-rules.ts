// The nftables rules that select a pod's packets on its node. Pure.
//
// T1. The forward hook runs after a Service's address has been replaced by an endpoint's, so a peer matches through Services too.
// T2. The rules see every packet, so they also apply to established connections.
// T3. Connections that the node opens to the pod's own address, such as probes, are exempt unless the node is among the peers.
// T4. A newer table has a later hook. A queued packet resumes at a position in the list of hooks, so an earlier one would queue it again.
// T5. A duplicate starts at the output hook, untracked. Its original has already passed this node's faults, so it skips them.
// T6. A node replaces an address on the way through a node port, host port or load balancer, and a hostNetwork peer on the pod's own node
//     looks like a probe. Such packets cannot be attributed to a peer, so they are only counted.

import type { FaultParameters } from "@lenj/faults";
import type { Peer } from "@lenj/faults/effects/peer";
import { nodeRanges } from "../../../topology/addresses.js";

export interface Traffic {
  readonly addresses: readonly string[];
  /** Of the pod's node. */
  readonly hostIP: string | undefined;
  /** Undefined: all. */
  readonly peers: readonly Peer[] | undefined;
  /** T3 holds although the peers' ranges have the node's address in the pod network. */
  readonly sparesNode?: boolean;
  readonly direction: NonNullable<FaultParameters<"partition">["direction"]>;
}

/** The chains that the selected packets enter. */
export const trafficChains = ["sent", "received"] as const;

/** After the proxy's NetworkPolicies. */
const firstPriority = 50;

const familyOf = (address: string): "ip" | "ip6" => (address.includes(":") ? "ip6" : "ip");

const sides = {
  out: { chain: "sent", pod: "s", peer: "d", asClient: "original", local: "meta oif 0" },
  in: { chain: "received", pod: "d", peer: "s", asClient: "reply", local: "meta iif 0" },
} as const;

const chain = (name: string, lines: readonly string[]): string => `chain ${name} {\n${lines.join("\n")}\n}\n`;

type Side = (typeof sides)[keyof typeof sides];
const sidesOf = (direction: Traffic["direction"]): Side[] => (direction === "both" ? [sides.out, sides.in] : [sides[direction]]);

/** T6. The name of a chain, and the comment of its counter. */
export const maskedCounter = "masked";

function formatMaskedRules({ addresses, hostIP, peers = [], direction }: Traffic): string[] {
  const hasLocalPeer = peers.some(({ range }) => range.replace(/\/32$/, "") === hostIP);
  return sidesOf(direction).flatMap(({ pod, peer, local }) =>
    addresses.flatMap((address) => {
      const ip = familyOf(address);
      const matches = [`${ip} ${peer}addr { ${nodeRanges[ip].join(", ")} }`, ...(hasLocalPeer ? [local] : [])];
      return matches.map((match) => `${ip} ${pod}addr ${address} ${match} goto ${maskedCounter}`);
    }),
  );
}

function formatClassifier(traffic: Traffic): string {
  const { addresses, peers, direction } = traffic;
  const rules = sidesOf(direction).flatMap(({ chain, pod, peer, asClient }) =>
    addresses.flatMap((address) => {
      const ip = familyOf(address);
      const matchesOf = ({ range, port }: Peer): string[] => {
        const onPort = (field: string): string => (port === undefined ? "" : `meta l4proto { tcp, udp } ${field} ${port}`);
        const asService = `ct direction ${asClient} ct original ${ip} daddr ${range} ${onPort("ct original proto-dst")}`;
        return familyOf(range) === ip ? [`${ip} ${peer}addr ${range} ${onPort(`th ${peer}port`)}`, asService] : [];
      };
      return (peers?.flatMap(matchesOf) ?? [""]).map((match) => `${ip} ${pod}addr ${address} ${match} goto ${chain}`);
    }),
  );
  return chain("classify", ["icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept", ...rules, ...formatMaskedRules(traffic)]);
}

/** Whether the kubelet's probes are among the packets, although the fault is not aimed at them. */
const includesProbes = ({ peers = [] }: Traffic): boolean => peers.some(({ range }) => range.endsWith("/0"));

/** The comments of the counters that such a table has beside those of its hits. */
export const [selectedCounter, probeCounter] = ["selected", "probe"];

/** The packets of T3 have no interface on the node's side. */
const formatProbeCounters = (name: (typeof trafficChains)[number]): string[] => [
  `counter comment "${selectedCounter}"`,
  `${name === "sent" ? "meta oif 0 ct direction reply" : "meta iif 0 ct direction original"} ct status and dnat == 0 counter comment "${probeCounter}"`,
];

/** The body of an inet table that applies `actions` to the traffic. `sequence` rises with each table (T4). */
export function formatTrafficRules(traffic: Traffic, actions: readonly string[], sequence: number): string {
  const sparesNode = traffic.peers === undefined || traffic.sparesNode === true;
  const hook = (name: string, match: string): string =>
    chain(name, [
      `type filter hook ${name} priority ${firstPriority + sequence};`,
      ...(name === "output" ? ["ct state untracked accept"] : []), // T5
      `${match} goto classify`,
      "ct status dnat goto classify",
    ]);
  return [
    ...trafficChains.map((name) => chain(name, [...(includesProbes(traffic) ? formatProbeCounters(name) : []), ...actions])),
    chain(maskedCounter, [`counter comment "${maskedCounter}"`]),
    formatClassifier(traffic),
    hook("forward", ""),
    hook("input", sparesNode ? "ct direction original" : ""),
    hook("output", sparesNode ? "ct direction reply" : ""),
  ].join("");
}

/** Gives such a table other peers, in one transaction. */
export const formatPeerChange = (table: string, traffic: Traffic): string =>
  `flush chain inet ${table} classify\ntable inet ${table} {\n${formatClassifier(traffic)}}\n`;

const duplicateMark = 0x1000_0000;
export const markForDuplication = `meta mark set meta mark or ${duplicateMark}`;

/** The body of an ip or ip6 table. A copy bypasses connection tracking, so it is made after all address translation. */
export const formatDuplication = (family: "ip" | "ip6"): string => `chain copies {
  type filter hook postrouting priority 200;
  meta mark and ${duplicateMark} != 0 meta mark set meta mark xor ${duplicateMark} dup to ${family} daddr
}`;

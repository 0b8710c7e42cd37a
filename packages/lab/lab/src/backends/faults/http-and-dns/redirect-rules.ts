// The nftables rules that send one port's traffic through a proxy in the pod's network namespace. Pure.
//
// Node.js has neither SO_ORIGINAL_DST nor SO_MARK, so the rules do without them:
// R1. An outgoing connection reaches the proxy with its original destination as its source address.
// R2. The proxy's own sockets have ports outside the ephemeral range, and its connections are not redirected to it.
// R3. Traffic within the pod is left alone, except a sidecar's (sidecar-rules.ts). So are the connections that were already open, until
//     take-over.ts has found a request in one.
// R4. While nothing listens on the port, the kernel refuses incoming connections as usual. That needs the module nft_socket.
// R5. Redirected datagrams have their own conntrack zone. An open socket thus changes its route at once, and loses no response in flight.
// R6. A connection from the proxy to a client's address and the `incoming` port reaches the pod's server, with that address as its source.
// R7. A connection that is in its handshake counts as open. If only its repeated SYN were redirected, two servers would answer.
// R8. The kernel also changes the port of a connection that is not redirected, if it clashes with one of R6. That needs a NAT chain for as
//     long as it is open, so one without any effect of its own stays until the pod ends.
import { hasSidecar, isFromApplication, isTranslatedByPod, type PortRange, spareOtherOwners } from "./sidecar-rules.js";

/** Where the proxy listens. */
export interface ProxyPorts {
  readonly outgoing: number;
  readonly incoming?: number;
  readonly datagrams?: number;
}

/** The larger of the two ranges outside net.ipv4.ip_local_port_range, without the ports that servers are likely to bind. */
export const sourcePortsOutside = ([first, last]: PortRange): PortRange =>
  65_535 - last >= Math.min(first / 2, 1_000) ? [last + 1, 65_535] : [Math.ceil(first / 2), first - 1];

/** The first NAT chain that translates a connection decides. These come after those of the pod, which are usually at -100. */
const afterPodsRules = 1_000;

/** The lower 23 bits of a mark identify one socket that has taken over an end of a connection, among those of all proxies in the pod. */
export const takeOverMark = 0x4c00_0000;
/** Of such a socket whose peer is in the pod, although it has an address from outside. */
export const inPodMark = 0x4c80_0000;

/** For `ip -batch`. It stays until the pod ends. */
export const routeInPod = (source: string): string => `route replace local default dev lo src ${source} table ${inPodMark}
rule add pref 1 fwmark ${inPodMark}/0xff800000 lookup ${inPodMark}\n`;

/** R4. The match also fails for the socket that TPROXY has chosen. Without the match, its usual mark tells. */
const isForServer = (hasModules: boolean): string => (hasModules ? "socket transparent 0" : "meta mark 0");

/** `hasModules`: the kernel has conntrack zones, for datagrams, or nft_socket, for incoming connections. */
export function redirectRules(
  table: string,
  port: number,
  { outgoing, incoming, datagrams }: ProxyPorts,
  own: PortRange,
  hasModules: boolean,
): string {
  const hasZone = hasModules && datagrams !== undefined;
  const opening = `tcp dport ${port} tcp flags & (syn | ack) == syn`;
  const redirects = [
    [opening, outgoing],
    ...(datagrams === undefined ? [] : [[`udp dport ${port}${hasZone ? ` ct zone ${datagrams}` : ""}`, datagrams]]),
  ];
  const forFamilies = (rule: (family: string) => string): string => `meta nfproto ipv4 ${rule("ip")}\nmeta nfproto ipv6 ${rule("ip6")}`;
  const zones = `chain queries {
      ${spareOtherOwners}
      oifname != lo udp dport ${port} udp sport != ${own.join("-")} ct zone set ${datagrams}
    }
    chain zones {
      type filter hook output priority -301
      udp sport ${datagrams} ct zone set ${datagrams}
      jump queries
    }`;
  const asClient = `chain as-client {
      type nat hook output priority -111
      ${forFamilies((ip) => `tcp sport ${own.join("-")} tcp dport ${incoming} dnat ${ip} to ${ip} saddr : ${port}`)}
      ${forFamilies((ip) => `meta mark & 0xff000000 == ${takeOverMark} dnat ${ip} to ${ip} daddr`)}
    }
    chain client-source {
      type nat hook postrouting priority 91
      ${forFamilies((ip) => `ct status dnat tcp dport ${port} ct original proto-dst ${incoming} snat ${ip} to ct original ${ip} daddr`)}
    }`;
  return `table inet ${table} {
    ${incoming === undefined ? "" : asClient}
    ${hasZone ? zones : "chain queries {}"}
    chain incoming {
      type nat hook prerouting priority ${afterPodsRules}
      ${incoming === undefined ? "" : `${opening} ${isForServer(hasModules)} redirect to :${incoming}`}
    }
    chain from-sidecar {
      type nat hook output priority ${afterPodsRules}
      ${isFromApplication} return
      ${incoming === undefined ? "" : forFamilies((ip) => `${opening} ${hasSidecar} fib daddr type local dnat ${ip} to ${ip} daddr : ${incoming}`)}
    }
    chain outgoing {
      type nat hook output priority -110
      oifname lo return
      meta l4proto { tcp, udp } th sport ${own.join("-")} return
      ${spareOtherOwners}
      ${redirects.map(([match, to]) => forFamilies((ip) => `${match} dnat ${ip} to ${ip} saddr : ${to}`)).join("\n")}
    }
    chain unmark {
      type filter hook postrouting priority 85
      ct status dnat meta l4proto { tcp, udp } th dport { ${outgoing}, ${datagrams ?? outgoing} } meta mark set 0
    }
    chain source {
      type nat hook postrouting priority 90
      ${forFamilies((ip) => `ct status dnat meta l4proto { tcp, udp } th dport { ${outgoing}, ${datagrams ?? outgoing} } snat ${ip} to ct original ${ip} daddr`)}
    }
  }\n`;
}

/** R8, and R7: conntrack knows the handshakes that begin after this. */
export const startTracking = `add table inet lenj-tracking
add chain inet lenj-tracking track { type nat hook output priority -109; }
flush chain inet lenj-tracking track
add rule inet lenj-tracking track ct state new accept\n`;

/** R7, for the earlier ones. `listing` is of `ss -Htn` with several states. A later connection from such a port is taken over (R3). */
export function spareHandshakes(table: string, port: number, listing: string): string {
  const rules = listing.split("\n").flatMap((line) => {
    const [local, peer] = line
      .split(/\s+/)
      .slice(3)
      .map((endpoint) => Number(endpoint.split(":").at(-1)));
    if (local === port) return `incoming tcp sport ${peer}`;
    return peer === port ? [`outgoing tcp sport ${local}`, `from-sidecar tcp sport ${local}`] : [];
  });
  return rules.map((rule) => `insert rule inet ${table} ${rule} return\n`).join("");
}

/** For the packets that the pod receives and sends. */
export const openConnectionChains = ["open-input", "open-output"] as const;

/** With IPv6 and timestamps. */
const bareAckBytesMax = 72;
const unknownBareAck = `ct status & confirmed == 0 tcp flags == ack meta length <= ${bareAckBytesMax}`;

/**
 * The packets of the connections that were already open reach the end of these chains.
 * Conntrack may not know such a connection yet, and two of its packets in a queue then clash. Before source NAT, the second would get
 * another port and cause a reset; after it, it is only sent again. The end of a handshake is not queued, so its request cannot clash.
 * A connection that the pod redirects to its sidecar is queued where its packets have the addresses that the application sees.
 * Of the sidecar's connections with the outside, the requests are not queued, so those are never taken over.
 */
export function openConnectionRules(table: string, port: number, own: PortRange, hasModules: boolean): string {
  const chain = (name: string, hook: string, device: string, localPort: string, withSidecar: string): string => `chain ${name} {
      ${unknownBareAck} return
      meta mark & 0xff000000 == ${takeOverMark} return
      tcp ${localPort} ${own.join("-")} tcp ${localPort} != ${port} return
    }
    chain ${hook}-port {
      type filter hook ${hook} priority 101
      ${withSidecar}
      ${device} lo return
      ct status & (snat | dnat) != 0 return
      tcp sport ${port} goto ${name}
      ${hook === "input" ? `tcp dport ${port} ${isForServer(hasModules)}` : `${spareOtherOwners}\ntcp dport ${port}`} goto ${name}
    }`;
  const unknown = `ct status & confirmed == 0 tcp flags & syn == 0 meta mark & 0xff000000 != ${takeOverMark}`;
  const guard = (hook: string): string => `chain guard-${hook} {
      type filter hook ${hook} priority -150
      tcp sport ${port} tcp dport @guarded ${unknown} drop
      tcp dport ${port} tcp sport @guarded ${unknown} drop
      fib daddr type local fib saddr type local tcp dport @guarded ${unknown} drop
    }`;
  const [input, output] = openConnectionChains;
  const isToSidecar = `ct status & snat == 0 ${isTranslatedByPod(own)}`;
  const isFromSidecar = `oifname lo ct status & (snat | dnat) == 0 ${hasSidecar}`;
  const fromSidecar = `${isFromSidecar} tcp dport ${port} ${isFromApplication} return
    ${isFromSidecar} tcp dport ${port} fib daddr type local goto ${output}
    ${isFromSidecar} tcp sport ${port} fib saddr type local goto ${output}`;
  return `table inet ${table} {
    set guarded { type inet_service; }
    ${guard("prerouting")}
    ${guard("output")}
    ${chain(input, "input", "iifname", "dport", `tcp sport ${port} ct direction reply ${isToSidecar} goto ${input}`)}
    ${chain(output, "postrouting", "oifname", "sport", fromSidecar)}
    chain to-sidecar {
      type filter hook output priority -149
      ${spareOtherOwners}
      tcp dport ${port} ct direction original ${isToSidecar} goto ${output}
    }
  }\n`;
}

/** Between the old conntrack entry and the two new ones, any packet of the connection would reserve its ports again. */
export const guardPorts = (table: string, clientPort: number): string => `add element inet ${table} guarded { ${clientPort} }\n`;
export const releasePorts = (table: string, clientPort: number): string => `delete element inet ${table} guarded { ${clientPort} }\n`;

/** The socket with this mark appears to be `endpoint`, an IP address with a port. */
export const impersonate = (table: string, mark: number, endpoint: string): string =>
  `insert rule inet ${table} source meta l4proto tcp meta mark ${mark} snat ${endpoint.startsWith("[") ? "ip6" : "ip"} to ${endpoint}\n`;

/** The table stays, because the open connections need its address translation. */
export const stopRedirecting = (table: string): string =>
  ["incoming", "from-sidecar", "outgoing", "queries"].map((chain) => `flush chain inet ${table} ${chain}\n`).join("");

/** The arguments of `ss` for the connections that need the table although the proxy has not accepted them yet, or has closed them. */
export const unsettledSockets = ([first, last]: PortRange): string[] => [
  "-Htn",
  ...["syn-recv", "fin-wait-1", "closing", "last-ack"].flatMap((state) => ["state", state]),
  `( sport >= :${first} and sport <= :${last} ) or fwmark = ${takeOverMark}/0xff000000`,
];

/** Succeeds if the table does not exist. */
export const removeRedirect = (table: string): string => `add table inet ${table}\ndelete table inet ${table}\n`;

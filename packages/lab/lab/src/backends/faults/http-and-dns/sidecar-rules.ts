// The nftables rules that observe how a pod redirects its own traffic, as a service mesh does. Pure.
//
// They read the fate of packets, not the pod's rules, so it does not matter which tool wrote those, or when.
// A fault acts between the application and its sidecar, where the traffic is not encrypted:
// S1. The proxy takes an outgoing connection only if the pod treats its owner as it treats the proxy. So what was meant for the sidecar still
//     reaches it, with its original destination, and the sidecar's own connections never return to it.
// S2. An incoming connection that the pod redirects is left alone. The proxy takes the sidecar's connection to the port instead.
// S3. Every proxy of Lenj listens within the range of R2. A redirection to any other port is the pod's.

export type PortRange = readonly [first: number, last: number];

/** All that a pod's rules can know of a socket, apart from its cgroup. */
const owner = "meta l4proto . meta skuid . meta skgid . meta mark";

/** S3 */
export const isTranslatedByPod = (own: PortRange): string =>
  `ct status dnat meta l4proto { tcp, udp } ct reply proto-src != ${own.join("-")} ct original proto-dst != ${own.join("-")}`;

export const hasSidecar = "meta l4proto @sidecar";
export const isFromApplication = `${owner} @redirected`;

/** S1. The rules that leave the chain. */
export const spareOtherOwners = `meta l4proto @relayed ${owner} != @redirected return
  meta l4proto != @relayed ${isFromApplication} return`;

/**
 * The set `redirected` has the owners whose connections to the port the pod has redirected. `relayed` has a protocol once the proxy is one of
 * them, and `sidecar` once the pod has redirected anything in either direction.
 */
export const sidecarRules = (table: string, port: number, own: PortRange): string => `table inet ${table} {
    set redirected { typeof ${owner}; flags dynamic; size 65535; }
    set relayed { typeof meta l4proto; flags dynamic; size 2; }
    set sidecar { typeof meta l4proto; flags dynamic; size 2; }
    chain note-owner {
      add @redirected { ${owner} } add @sidecar { meta l4proto }
      th sport ${own.join("-")} add @relayed { meta l4proto }
    }
    chain probes {}
    chain observe-outgoing {
      type filter hook postrouting priority 80
      ct direction original meta l4proto { tcp, udp } ct original proto-dst ${port} jump observe-port
    }
    chain observe-port {
      ${isTranslatedByPod(own)} jump note-owner
      oifname lo ct status & dnat == 0 fib daddr type unicast jump note-owner
      jump probes
    }
    chain observe-incoming {
      type filter hook input priority 80
      iifname != lo ct direction original ${isTranslatedByPod(own)} add @sidecar { meta l4proto }
    }
  }\n`;

/** TPROXY translates no address. This needs the module nft_socket. */
export const observeTransparentSockets = (table: string): string =>
  `add rule inet ${table} observe-incoming iifname != lo meta l4proto tcp socket transparent 1 add @sidecar { meta l4proto }\n`;

/** A probe shows what the pod's rules do with it, and then goes nowhere. */
export const dropProbes = (table: string, sourcePorts: readonly number[]): string =>
  `add rule inet ${table} probes ct state new meta l4proto { tcp, udp } th sport { ${sourcePorts.join()} } drop\n`;
export const endProbes = (table: string): string => `flush chain inet ${table} probes\n`;

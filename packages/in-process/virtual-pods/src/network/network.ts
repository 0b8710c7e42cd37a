// Where a packet goes, and how long it takes. A node passes packets through its netfilter hooks in the kernel's order. IPv4 only.
//
// N1. Rules see only the first packet of a connection. Faults and the links between hosts affect every packet.
// N2. A node that has passed a connection's first packet treats its retransmissions alike, as conntrack does.

import type { Clock, Random } from "@lenj/base";
import { getOrInsert, isInRange } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import type { Peer } from "@lenj/faults/effects/peer";
import type { DNSServer, Handler } from "./messages.js";
import { type Hook, Netfilter, type Verdict } from "./netfilter.js";
import type { Packet } from "./nft-rule.js";

/** The delay of one packet between two hosts in milliseconds. Undefined: it is lost. */
export type Link = (fromAddress: string, toAddress: string) => number | undefined;

export type NetworkFault = Fault<"partition" | "delay" | "loss" | "dns-fault" | "http-fault"> & {
  readonly peers: readonly Peer[] | undefined;
};

export class NetworkNamespace {
  readonly listeners = new Map<number, Handler>();
  readonly faults = new Set<NetworkFault>();
  /** Container ports by host port. */
  readonly hostPorts = new Map<number, number>();
  dnsServer: DNSServer | undefined;

  constructor(
    readonly host: Host,
    readonly address: string,
  ) {}
}

export class Host {
  readonly root: NetworkNamespace;
  /** By address. */
  readonly pods = new Map<string, NetworkNamespace>();
  netfilter: Netfilter;
  podCIDR = "";
  isUp = true;

  constructor(
    readonly network: Network,
    readonly address: string,
  ) {
    this.root = new NetworkNamespace(this, address);
    this.netfilter = new Netfilter(network.clock);
  }

  /** The first address of its pod CIDR. */
  get bridgeAddress(): string {
    return this.podCIDR.replace(/(\d+)\/.*/, (_, last: string) => `${Number(last) + 1}`);
  }
}

export interface Route {
  readonly client: NetworkNamespace;
  /** The namespace that accepts or refuses the connection. */
  readonly server: NetworkNamespace;
  readonly hosts: readonly Host[];
  readonly sent: Packet;
  readonly received: Packet;
  readonly error?: "ECONNREFUSED" | "EHOSTUNREACH";
}

const localDelayMs = 0.05;
const hopsMax = 8;

export class Network {
  readonly #hosts = new Map<string, Host>();

  constructor(
    readonly clock: Clock,
    readonly random: Random,
    readonly link: Link = () => 0.2,
  ) {}

  /** Adds the host if it is new. */
  host(address: string): Host {
    return getOrInsert(this.#hosts, address, () => new Host(this, address));
  }

  /** Undefined: the packet is dropped. `tracked` holds N2 for one connection. */
  route(client: NetworkNamespace, to: Omit<Packet, "source" | "mark">, tracked = new Map<Host, Packet>()): Route | undefined {
    const isLoopback = to.destination.startsWith("127.") || to.destination === "0.0.0.0";
    const sent = { ...to, source: isLoopback ? "127.0.0.1" : client.address, mark: 0 };
    if (isLoopback || (to.destination === client.address && client !== client.host.root))
      return { client, server: client, hosts: [], sent, received: sent };
    const hosts: Host[] = [];
    let received = sent;
    for (let host: Host | undefined = client.host; host?.isUp && hosts.length < hopsMax; host = this.#ownerOf(received.destination)) {
      hosts.push(host);
      received = tracked.get(host) ?? { ...received, mark: 0 };
      const verdict = tracked.has(host) ? "accept" : this.#traverse(host, received, client === host.root);
      if (verdict === "drop") return undefined;
      const route = { client, server: host.root, hosts, sent, received };
      if (verdict === "reject") return { ...route, error: "ECONNREFUSED" };
      tracked.set(host, received);
      const server = received.destination === host.address ? host.root : host.pods.get(received.destination);
      if (server !== undefined) return { ...route, server };
      if (this.#ownerOf(received.destination) === host) return { ...route, error: "EHOSTUNREACH" };
    }
    return undefined;
  }

  /** The delay of one packet. Infinite: it is lost. */
  delayMs({ client, server, hosts, sent, received }: Route, direction: "request" | "reply"): number {
    if (hosts.length === 0) return localDelayMs;
    if (hosts.some(({ isUp }) => !isUp)) return Infinity;
    const isRequest = direction === "request";
    const addresses = (isRequest ? hosts : hosts.toReversed()).map(({ address }) => address);
    let totalMs = localDelayMs;
    for (const [at, to] of addresses.slice(1).entries()) totalMs += this.link(addresses[at] as string, to) ?? Infinity;
    const isServer = ({ range, port }: Peer): boolean =>
      [sent, received].some((packet) => contains(range, packet.destination) && (port ?? packet.port) === packet.port);
    const isClient = ({ range, port }: Peer): boolean => port === undefined && contains(range, received.source);
    for (const fault of client.faults) if (fault.peers?.some(isServer) ?? true) totalMs += this.#effectMs(fault, isRequest ? "out" : "in");
    // As in a lab, a fault without peers spares the kubelet's probes.
    for (const fault of server.faults)
      if (fault.peers?.some(isClient) ?? client !== server.host.root) totalMs += this.#effectMs(fault, isRequest ? "in" : "out");
    return totalMs;
  }

  #effectMs(fault: NetworkFault, way: "in" | "out"): number {
    if (fault.type === "dns-fault" || fault.type === "http-fault") return 0;
    const { direction = fault.type === "partition" && fault.oneWay ? "out" : "both" } = fault;
    if (direction !== "both" && direction !== way) return 0;
    if (fault.type === "partition") return Infinity;
    if (fault.type === "loss") return this.random.next() * 100 < fault.lossPercent ? Infinity : 0;
    return Math.max(fault.delayMs + (fault.jitterMs ?? 0) * (2 * this.random.next() - 1), 0);
  }

  #ownerOf(address: string): Host | undefined {
    return this.#hosts.get(address) ?? [...this.#hosts.values()].findLast(({ podCIDR }) => podCIDR !== "" && isInRange(address, podCIDR));
  }

  #traverse(host: Host, packet: Packet, isFromNode: boolean): Verdict {
    const localAddress = (): string => (host.pods.has(packet.destination) ? host.bridgeAddress : host.address);
    const run = (hook: Hook): Verdict =>
      host.netfilter.evaluate(hook, { packet, random: this.random, isFromNode, localAddress: localAddress() });
    if (isFromNode) packet.source = localAddress();
    let verdict = run(isFromNode ? "output" : "prerouting");
    if (verdict !== "accept") return verdict;
    if (packet.destination === host.address) {
      const pod = [...host.pods.values()].find(({ hostPorts }) => hostPorts.has(packet.port));
      if (pod === undefined) return run("input");
      Object.assign(packet, { destination: pod.address, port: pod.hostPorts.get(packet.port) });
    }
    if (!isFromNode) verdict = run("forward");
    return verdict === "accept" ? run("postrouting") : verdict;
  }
}

const contains = (range: string, address: string): boolean => (range.includes("/") ? isInRange(address, range) : range === address);

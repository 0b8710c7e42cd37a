// The network of a process lab. Each host reaches each server through a relay of its own on 127.0.0.1, which applies the faults between them.
//
// Owns:  the relays and their connections; close() ends them.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout } from "node:timers/promises";
import { getOrInsert, isInRange } from "@lenj/base";
import type { LinkQuality } from "@lenj/faults";
import { type Host, labHost } from "../../../topology/spec.js";
import type { HitCounters } from "../../backend.js";
import type { HostFlow } from "../../namespaces/network/host-flows.js";
import type { CountedPackets } from "../../network-faults.js";
import type { LabNetwork } from "../../supervision/lab-network.js";
import type { Link } from "../../supervision/partitions.js";
import { anyAddress, type Endpoint, loopback, type Route } from "./redirect-sockets.js";
import { type Path, RelayedStream } from "./relayed-stream.js";

/** A connection across a partition is attempted this often and this long, and then fails with ETIMEDOUT. */
const connectRetryMs = 250;
const connectMsMax = 60_000;
const socketOptions = { noDelay: true, allowHalfOpen: true } as const;

const keyOf = (...parts: readonly (string | number)[]): string => parts.join(" ");

const linkKeyOf = (link: Link): string => link.join(" ");

export class RelayNetwork implements LabNetwork {
  readonly links = new Map<string, LinkQuality>();
  /** Hosts that are powered off. */
  readonly unplugged = new Set<string>();
  #cuts: ReadonlySet<string> = new Set();
  /** A relay sees no packets, so it counts connection attempts and chunks of data. */
  readonly #counters = new Map<string, number>();
  readonly #listeners = new Map<string, { readonly owner: object; readonly localPort: number }>();
  readonly #relays = new Map<string, Server>();
  readonly #streams = new Set<RelayedStream>();
  readonly #flows = new Map<string, { readonly from: string; readonly to: string; bytes: number }>();
  /** For each direction of a link with a bandwidth limit. */
  readonly #busyUntilMs = new Map<string, number>();

  constructor(readonly hosts: () => readonly Host[]) {}

  setListener(owner: object, host: string, { address, port }: Endpoint, localPort: number | undefined): void {
    if (localPort === undefined) this.#listeners.delete(keyOf(host, address, port));
    else this.#listeners.set(keyOf(host, address, port), { owner, localPort });
  }

  removeListeners(owner: object): void {
    for (const [key, listener] of this.#listeners) if (listener.owner === owner) this.#listeners.delete(key);
  }

  async route(from: string, { address, port }: Endpoint): Promise<Route> {
    const hasAddress = ({ address: own, aliases = [], range }: Host): boolean =>
      own === address || aliases.includes(address) || (range !== undefined && isInRange(address, range));
    const to = this.hosts().find(hasAddress)?.name;
    if (to === undefined) return "EHOSTUNREACH";
    const paths = [this.#path(from, to), this.#path(to, from)] as const;
    for (let waitedMs = 0; paths.some((path) => path.isBlocked() || path.isLost()); waitedMs += connectRetryMs) {
      if (waitedMs >= connectMsMax) return "ETIMEDOUT";
      for (const path of paths) path.transmit(0);
      await setTimeout(connectRetryMs);
    }
    const listener = [address, anyAddress].map((one) => keyOf(to, one, port)).find((key) => this.#listeners.has(key));
    if (listener === undefined) return "ECONNREFUSED";
    const key = keyOf(from, listener);
    const relay =
      this.#relays.get(key) ?? createServer(socketOptions, (client) => this.#relay(client, listener, paths)).listen(0, loopback);
    this.#relays.set(key, relay);
    try {
      if (!relay.listening) await once(relay, "listening");
      return (relay.address() as AddressInfo).port;
    } catch {
      // The host is out of ports or file descriptors. The next connection tries again.
      this.#relays.delete(key);
      return "EHOSTUNREACH";
    }
  }

  async setBlocked(links: readonly Link[]): Promise<void> {
    this.#cuts = new Set(links.map(linkKeyOf));
    this.#onChanged();
  }

  async countBlocked(links: readonly Link[]): Promise<HitCounters> {
    return Object.fromEntries(links.map(linkKeyOf).map((key) => [key, this.#counters.get(keyOf("blocked", key)) ?? 0]));
  }

  async countPackets(host: string, which: CountedPackets): Promise<HitCounters> {
    return { [which]: this.#counters.get(keyOf(which, host)) ?? 0 };
  }

  async setLink(host: string, quality: LinkQuality | undefined): Promise<void> {
    if (quality === undefined) this.links.delete(host);
    else this.links.set(host, quality);
    this.#onChanged();
  }

  plugIn(host: string): void {
    if (this.unplugged.delete(host)) this.#onChanged();
  }

  async flows(): Promise<HostFlow[]> {
    return [...this.#flows.values()].filter(({ from, to }) => from !== labHost && to !== labHost && from !== to);
  }

  close(): void {
    for (const relay of this.#relays.values()) relay.close();
    for (const { to } of this.#streams) to.destroy();
  }

  #onChanged(): void {
    this.#busyUntilMs.clear();
    for (const stream of this.#streams) stream.onPathChanged();
  }

  #relay(client: Socket, listener: string, [forth, back]: readonly [Path, Path]): void {
    const port = this.#listeners.get(listener)?.localPort;
    if (port === undefined) {
      client.destroy();
      return;
    }
    const server = connect({ ...socketOptions, host: loopback, port });
    for (const stream of [new RelayedStream(client, server, forth), new RelayedStream(server, client, back)]) {
      this.#streams.add(stream);
      stream.to.once("close", () => this.#streams.delete(stream));
    }
  }

  #path(from: string, to: string): Path {
    const key = keyOf(from, to);
    const ends = from === to ? [] : [from, to];
    const flow = getOrInsert(this.#flows, key, () => ({ from, to, bytes: 0 }));
    const count = (...name: string[]): true => {
      this.#counters.set(keyOf(...name), (this.#counters.get(keyOf(...name)) ?? 0) + 1);
      return true;
    };
    const isBlocked = (): boolean => this.#cuts.has(key) || ends.some((host) => this.unplugged.has(host));
    return {
      isBlocked,
      delayMs: () => ends.reduce((sum, host) => sum + (this.links.get(host)?.delayMs ?? 0), 0),
      isLost: () => ends.some((host) => Math.random() * 100 < (this.links.get(host)?.lossPercent ?? 0) && count("lost", host)),
      transmit: (bytes) => {
        if (this.#cuts.has(key)) count("blocked", key);
        if (!isBlocked()) flow.bytes += bytes;
        for (const host of ends) if (this.links.has(host)) count("carried", host);
        for (const host of ends) if (bytes > 0 && this.links.get(host)?.rateBits !== undefined) count("limited", host);
        return Math.max(0, ...ends.map((host) => this.#occupy(host, host === from ? "out" : "in", bytes)));
      },
    };
  }

  /** Returns the milliseconds until the link has carried these bytes. All connections of a host share its bandwidth. */
  #occupy(host: string, direction: "in" | "out", bytes: number): number {
    const rateBits = this.links.get(host)?.rateBits;
    if (rateBits === undefined) return 0;
    const [key, nowMs] = [keyOf(host, direction), performance.now()];
    const untilMs = Math.max(nowMs, this.#busyUntilMs.get(key) ?? 0) + (bytes * 8_000) / rateBits;
    this.#busyUntilMs.set(key, untilMs);
    return untilMs - nowMs;
  }
}

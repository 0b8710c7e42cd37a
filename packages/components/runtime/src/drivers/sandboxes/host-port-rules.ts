// Keeps the kernel's host ports at what the sandboxes ask for.

import { writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import type { Logger } from "@lenj/base";
import { NftTables } from "@lenj/component-base";
import { forgetFlows, listFlows } from "@lenj/syscalls/flows";
import { formatHostPorts, type HostPort, observeHostPorts, planStaleFlows } from "../../core/host-ports.js";
import type { SandboxRecord } from "../../core/records.js";

export class HostPortRules {
  /** The script that the kernel took last; undefined: what is there is unknown. */
  #installed: string | undefined;
  #last: Promise<void> = Promise.resolve();
  #ports: readonly HostPort[] = [];
  #hasIPv6 = false;

  constructor(
    readonly records: ReadonlyMap<string, SandboxRecord>,
    readonly logger: Logger,
  ) {}

  /** Brings the kernel to the records as they are when its turn comes. Rejects when the kernel refuses. */
  sync(): Promise<void> {
    const turn = this.#last.then(() => this.#sync());
    this.#last = turn.catch(() => {});
    return turn;
  }

  /** Like sync(), but only logs a failure. The next change repairs it. */
  async trySync(): Promise<void> {
    await this.sync().catch((error: unknown) => this.logger.warn("Cannot update host ports", { error }));
  }

  async #sync(): Promise<void> {
    const ports = observeHostPorts(this.records.values());
    this.#hasIPv6 ||= ports.some(({ podIP }) => podIP.includes(":"));
    const script = formatHostPorts(ports, this.#hasIPv6);
    if (script === this.#installed) return;
    this.#installed = undefined;
    await new NftTables().execute(script);
    this.#installed = script;
    const former = this.#ports;
    this.#ports = ports;
    await this.#forgetFlows(former).catch((error: unknown) =>
      this.logger.warn("Cannot delete conntrack entries: UDP flows to former host ports remain until they time out", { error }),
    );
  }

  async #forgetFlows(former: readonly HostPort[]): Promise<void> {
    const udp = [...former, ...this.#ports].filter(({ protocol }) => protocol === "udp");
    for (const family of new Set(udp.map(({ podIP }) => (podIP.includes(":") ? "IPv6" : "IPv4")))) {
      const nodeIPs = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
      await forgetFlows(family, planStaleFlows(this.#ports, former, await listFlows(family), nodeIPs));
    }
  }
}

/** Lets the node's own connections from 127.0.0.1 reach the pod behind `link`. */
export function routeLoopback(link: string): void {
  writeFileSync(`/proc/sys/net/ipv4/conf/${link}/route_localnet`, "1");
}

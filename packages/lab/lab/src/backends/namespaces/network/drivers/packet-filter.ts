// Keeps the kernel's rules equal to the partitions and the packet loss that were requested. Hosts are named by their ports on the bridge.

import { randomBytes } from "node:crypto";
import { KeyedLock } from "@lenj/base";
import { run, tryRun } from "../../../../host/drivers/run.js";
import type { Ranges } from "../../../../topology/ranges.js";
import { bridgePort, type Drops, formatBridgeRules, formatBridgeTable, formatReceiverRules, parseCounters } from "../filter-rules.js";

/** A network namespace with rules. Default: the bridge's. */
interface Receiver {
  readonly namespace?: string;
  rules?: string;
  /** What its current rules have dropped. */
  counters?: readonly (readonly [string, number])[];
}

export class PacketFilter {
  #blocked: Drops["blocked"] = [];
  #lossPercent: Drops["lossPercent"] = new Map();
  readonly #macs = new Map<string, string>();
  /** By port. With the bridge family, only the bridge has rules. */
  readonly #receivers = new Map<string, Receiver>([[bridgePort, {}]]);
  /** What former rules have dropped, by counter. */
  readonly #dropped = new Map<string, number>();
  readonly #lock = new KeyedLock();

  private constructor(
    readonly hasBridgeFamily: boolean,
    readonly ranges: Ranges,
  ) {}

  static async create(ranges: Ranges): Promise<PacketFilter> {
    return new PacketFilter((await tryRun("nft", ["-f", "-"], { input: formatBridgeTable(ranges) })).code === 0, ranges);
  }

  /** The option of `ip link add` for the interface behind a port, which keeps its MAC address through a reboot, as its peers expect. */
  addressOption(port: string, fixed?: string): string {
    if (!this.#macs.has(port)) this.#macs.set(port, fixed ?? `02${randomBytes(5).toString("hex").replace(/../g, ":$&")}`);
    return `address ${this.#macs.get(port)}`;
  }

  async onAttached(port: string, namespace: string): Promise<void> {
    if (this.hasBridgeFamily) return;
    this.#receivers.set(port, { namespace });
    if (this.#blocked.length + this.#lossPercent.size > 0) await this.#apply();
  }

  onDetached(port: string): Promise<void> {
    return this.#lock.run("", async () => {
      this.#retire(this.#receivers.get(port) ?? {});
      this.#receivers.delete(port);
    });
  }

  async setBlocked(blocked: Drops["blocked"]): Promise<void> {
    this.#checkLocal(blocked.flat());
    this.#blocked = blocked;
    await this.#apply();
  }

  /** The packets that have been dropped, by `blockedCounter` and `lossCounter`. */
  countDropped(): Promise<ReadonlyMap<string, number>> {
    return this.#lock.run("", async () => {
      const totals = new Map(this.#dropped);
      for (const receiver of this.#receivers.values()) addTo(totals, await this.#readCounters(receiver));
      return totals;
    });
  }

  async setLoss(lossPercent: Drops["lossPercent"]): Promise<void> {
    this.#checkLocal([...lossPercent.keys()]);
    this.#lossPercent = lossPercent;
    await this.#apply();
  }

  #checkLocal(ports: readonly string[]): void {
    if (!this.hasBridgeFamily && !ports.every((port) => this.#macs.has(port)))
      throw new Error("Cannot drop the packets of a remote host: this kernel lacks the nftables bridge family. See `lenj doctor`.");
  }

  #apply(): Promise<void> {
    return this.#lock.run("", async () => {
      const drops: Drops = { blocked: this.#blocked, lossPercent: this.#lossPercent };
      for (const [port, receiver] of this.#receivers) {
        const rules = this.hasBridgeFamily
          ? formatBridgeRules(drops)
          : formatReceiverRules(port, drops, (one) => this.#macs.get(one) ?? "", this.ranges);
        if (rules === receiver.rules) continue;
        await this.#readCounters(receiver);
        await nft(receiver, rules);
        this.#retire(receiver);
        receiver.rules = rules;
      }
    });
  }

  async #readCounters(receiver: Receiver): Promise<NonNullable<Receiver["counters"]>> {
    const table = this.hasBridgeFamily ? "bridge lenj" : "inet lenj-faults";
    receiver.counters = receiver.rules?.includes("counter") ? parseCounters(await nft(receiver, `list table ${table}`)) : [];
    return receiver.counters;
  }

  #retire(receiver: Receiver): void {
    addTo(this.#dropped, receiver.counters ?? []);
    receiver.counters = [];
  }
}

const nft = ({ namespace }: Receiver, input: string): Promise<string> =>
  run("nsenter", [...(namespace === undefined ? [] : [`--net=/run/netns/${namespace}`]), "--", "nft", "-f", "-"], { input });

function addTo(totals: Map<string, number>, counters: NonNullable<Receiver["counters"]>): void {
  for (const [name, packets] of counters) totals.set(name, (totals.get(name) ?? 0) + packets);
}

// The lab's network: a bridge in the supervisor's own network namespace, one namespace with an address for every host.
//
// Owns:  the bridge, the hosts' namespaces (in a private /run/netns), and the rules that cut hosts off from each other.
// Not:   what a node does inside its namespace.
// F1. No interface leads out of the lab's network but what the user asked for: links to other machines that joined, to the user's other kind
//     clusters and to clients, and the way out through this one.
// F2. Every host hangs on the bridge by an interface of its own, so a cut between two hosts is one rule on a pair of interfaces.
// F3. A slow link belongs to its host: it is as slow after the host was off and on again.

import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { LinkQuality } from "@lenj/faults";
import { run, tryRun } from "../../../../host/drivers/run.js";
import { formatPrivacyRules, formatQuietPort, macAddressOf, publicAddressOf } from "../../../../shared-network/plan.js";
import { addressPlan } from "../../../../topology/addresses.js";
import type { LabConfig } from "../../../../topology/config.js";
import { rangesOf } from "../../../../topology/ranges.js";
import { type Host, labHost } from "../../../../topology/spec.js";
import type { HitCounters } from "../../../backend.js";
import { type DelayLine, startDelayLine } from "../../../faults/network/drivers/delay-line.js";
import { countLimited, isUnknownDiscipline, planShaping } from "../../../faults/network/link-plan.js";
import type { CountedPackets } from "../../../network-faults.js";
import type { Link } from "../../../supervision/partitions.js";
import { formatBridgeLines, formatHostLines, formatIsolatedPort } from "../address-lines.js";
import { blockedCounter, bridgePort, lossCounter } from "../filter-rules.js";
import { type HostFlow, parseFlows } from "../host-flows.js";
import { PacketFilter } from "./packet-filter.js";
import type { PodRouteTable } from "./pod-route-table.js";

/** Pairs of hosts beyond these are not counted. */
const flowsMax = 65_535;
const [drainMarginMs, drainMsMax] = [50, 3_000];

interface LinkEnd {
  readonly device: string;
  /** Undefined: the bridge's. */
  readonly namespace?: string;
}

/** Arguments of `tc`, for the namespace of that end. */
const at = ({ namespace }: LinkEnd, args: readonly string[]): string[] => [...(namespace === undefined ? [] : ["-n", namespace]), ...args];

export class BridgeNetwork {
  readonly #interfaces = new Map<string, string>();
  readonly #attached = new Set<string>();
  readonly #links = new Map<string, LinkQuality>();
  #rehearsals = 0;
  #delayCheck: Promise<void> | undefined;
  readonly #delayLines = new Map<string, DelayLine[]>();

  private constructor(
    readonly config: LabConfig,
    private readonly filter: PacketFilter,
    readonly podRoutes: PodRouteTable,
  ) {}

  /** Makes the bridge and the hosts' namespaces. The calling process must be in a network namespace of the lab's own. */
  static async create(hosts: readonly Host[], config: LabConfig, podRoutes: PodRouteTable): Promise<BridgeNetwork> {
    const created = new BridgeNetwork(config, await PacketFilter.create(rangesOf(config)), podRoutes);
    const bridge = `link add ${addressPlan.bridge} ${created.filter.addressOption(bridgePort, created.#fixedMacOf({ address: addressPlan.address, kind: "control-plane" }))} type bridge forward_delay 0`;
    await run("ip", ["-batch", "-"], { input: ["link set lo up", bridge, ...formatBridgeLines(config)].join("\n") });
    // What gets through, counted by pair of interfaces. Kernels that cannot do so have a lab without it.
    await tryRun("nft", ["-f", "-"], {
      input: `table bridge lenj {
  set flows { type ifname . ifname; size ${flowsMax}; flags dynamic; counter; }
  chain forward { update @flows { iifname . oifname }; }
}`,
    });
    await Promise.all(hosts.map((host) => created.attach(host)));
    return created;
  }

  /** Makes a host's namespace and hangs it on the bridge. */
  async attach(host: Host): Promise<void> {
    if (!this.#interfaces.has(host.name)) this.#interfaces.set(host.name, `h${this.#interfaces.size}`);
    const link = this.#interface(host.name);
    await run("ip", ["-batch", "-"], {
      input: [
        `netns add ${host.name}`,
        `link add ${link} type veth peer name eth0 ${this.filter.addressOption(link, this.#fixedMacOf(host))} netns ${host.name}`,
        `link set ${link} master ${addressPlan.bridge} up`,
      ].join("\n"),
    });
    // Before the host's end of the link is up.
    await this.filter.onAttached(link, host.name);
    await run("ip", ["-n", host.name, "-batch", "-"], { input: formatHostLines(host, this.config).join("\n") });
    this.#attached.add(host.name);
    const quality = this.#links.get(host.name);
    if (quality !== undefined) await this.#shape(host.name, quality);
  }

  /** Makes a host that is a bridge. Clusters and clients have links of their own to each other, so nothing passes from one to the next. */
  async attachBridge(host: Host): Promise<void> {
    if (!this.filter.hasBridgeFamily) throw new Error("this kernel lacks the nftables bridge family. See `lenj doctor`.");
    await this.attach(host);
    await run("ip", ["link", "set", this.#interface(host.name), "type", "bridge_slave", "isolated", "on"]);
    if (this.config.kind === undefined) return;
    await run("nsenter", [`--net=/run/netns/${host.name}`, "nft", "-f", "-"], { input: formatPrivacyRules(this.config) });
    await run("nft", ["-f", "-"], { input: formatQuietPort(this.#interface(host.name), this.config) });
  }

  /** Moves a link, which came into this namespace, to such a bridge. */
  async plug(name: string, link: string): Promise<void> {
    await run("ip", ["link", "set", link, "netns", name]);
    await run("ip", ["-n", name, "-batch", "-"], { input: formatIsolatedPort(link).join("\n") });
  }

  /** Takes a link to a host on another machine, which came into this namespace, for that host's interface. */
  async adopt(name: string, link: string): Promise<void> {
    await run("ip", ["link", "set", link, "master", addressPlan.bridge, "up"]);
    this.#interfaces.set(name, link);
    this.#attached.add(name);
  }

  /** Removes a host's namespace with everything in it. */
  async detach(name: string): Promise<void> {
    if (!this.#interfaces.has(name)) return;
    this.#attached.delete(name);
    await this.filter.onDetached(this.#interface(name));
    await this.#closeDelayLines(name);
    await tryRun("ip", ["link", "del", this.#interface(name)]);
    await tryRun("ip", ["netns", "del", name]);
  }

  /** Nothing passes the host's link any more, until it is attached anew. */
  async unplug(name: string): Promise<void> {
    if (this.#attached.has(name)) await tryRun("ip", ["link", "set", this.#interface(name), "down"]);
  }

  async setBlocked(links: readonly Link[]): Promise<void> {
    await this.filter.setBlocked(links.map(([from, to]) => [this.#port(from), this.#port(to)]));
  }

  countBlocked(links: readonly Link[]): Promise<HitCounters> {
    return this.#countDropped(links.map(([from, to]) => blockedCounter(this.#port(from), this.#port(to))));
  }

  async countPackets(host: string, which: CountedPackets): Promise<HitCounters> {
    if (which === "lost") return await this.#countDropped([lossCounter(this.#port(host))]);
    if (which === "limited") {
      const read = (end: LinkEnd): Promise<string> => run("tc", at(end, ["-s", "-j", "qdisc", "show", "dev", end.device, "root"]));
      return Object.fromEntries((await Promise.all(this.#ends(host).map(read))).map((listing, end) => [end, countLimited(listing)]));
    }
    // Unlike /sys/class/net, this file belongs to the reader's network namespace.
    const row = readFileSync("/proc/self/net/dev", "utf8")
      .split("\n")
      .map((line) => line.trim().split(/[\s:]+/))
      .find(([name]) => name === this.#port(host));
    return row === undefined ? {} : { received: Number(row[2]), sent: Number(row[10]) };
  }

  async #countDropped(counters: readonly string[]): Promise<HitCounters> {
    const dropped = await this.filter.countDropped();
    return Object.fromEntries(counters.map((name) => [name, dropped.get(name) ?? 0]));
  }

  /** What each host sent to each other one since it was attached, in bytes; empty where the kernel does not count it. */
  async flows(): Promise<HostFlow[]> {
    const { code, stdout } = await tryRun("nft", ["-j", "list", "set", "bridge", "lenj", "flows"]);
    const hosts = new Map([...this.#interfaces].map(([host, link]) => [link, host]));
    return code === 0 ? parseFlows(stdout, hosts) : [];
  }

  /** Makes a host's link slow, lossy or narrow, both ways; undefined: as good as it was. */
  async setLink(name: string, quality: LinkQuality | undefined): Promise<void> {
    const before = this.#links.get(name);
    if (quality !== undefined && !this.#attached.has(name)) await this.#rehearse(name, quality);
    // Shaping the link again drops the packets that it holds.
    if (before === undefined || before.delayMs !== quality?.delayMs || before.rateBits !== quality?.rateBits) {
      if (before?.delayMs !== undefined && quality?.delayMs === undefined) await this.#drain(name, before.delayMs);
      for (const end of this.#ends(name)) await tryRun("tc", at(end, ["qdisc", "del", "dev", end.device, "root"]));
      await this.#closeDelayLines(name);
      this.#links.delete(name);
      if (quality !== undefined && this.#attached.has(name)) await this.#shape(name, quality);
    }
    if (quality === undefined) this.#links.delete(name);
    else this.#links.set(name, quality);
    const losses = [...this.#links].flatMap(([host, { lossPercent }]) =>
      lossPercent === undefined ? [] : [[this.#interface(host), lossPercent] as const],
    );
    await this.filter.setLoss(new Map(losses));
  }

  checkDelay(): Promise<void> {
    this.#delayCheck ??= this.#rehearse("", { delayMs: 1 }).catch((error: unknown) => {
      this.#delayCheck = undefined; // The user may load the module.
      throw error;
    });
    return this.#delayCheck;
  }

  /** Links that are worse than they were made. */
  get links(): ReadonlyMap<string, LinkQuality> {
    return this.#links;
  }

  async #shape(name: string, quality: LinkQuality): Promise<void> {
    for (const end of this.#ends(name)) await this.#shapeEnd(name, end, quality);
  }

  /** Throws if this host cannot shape a link so. Otherwise that would show only when the node is powered on, and keep it off. */
  async #rehearse(name: string, quality: LinkQuality): Promise<void> {
    const device = `lenj-t${this.#rehearsals++ % 100}`; // Short, because a delay line adds a prefix.
    await run("ip", ["link", "add", device, "type", "veth", "peer", "name", `${device}p`]);
    try {
      await this.#shapeEnd(name, { device }, quality);
    } finally {
      await this.#closeDelayLines(name);
      await tryRun("ip", ["link", "del", device]);
    }
  }

  async #shapeEnd(name: string, end: LinkEnd, quality: LinkQuality): Promise<void> {
    const args = planShaping(end.device, quality);
    if (args === undefined) return;
    try {
      await run("tc", at(end, args));
    } catch (cause) {
      if (!isUnknownDiscipline(cause)) throw cause;
      const { delayMs, ...rest } = quality;
      if (delayMs === undefined) throw new Error(`Cannot shape the link of ${name}: this host's kernel has no sch_tbf`, { cause });
      await this.#shapeEnd(name, end, rest);
      const line = await startDelayLine(end.device, delayMs, end.namespace, end.namespace !== undefined);
      this.#delayLines.set(name, [...(this.#delayLines.get(name) ?? []), line]);
    }
  }

  /** Stops delaying new packets, and waits for those that are under way. */
  async #drain(name: string, delayMs: number): Promise<void> {
    const lines = this.#delayLines.get(name);
    const withoutDelay = (end: LinkEnd): Promise<unknown> =>
      tryRun("tc", at(end, ["qdisc", "change", "dev", end.device, "root", "netem", "delay", "0ms"]));
    await Promise.all(lines?.map((line) => line.bypass()) ?? this.#ends(name).map(withoutDelay));
    await setTimeout(Math.min(delayMs + drainMarginMs, drainMsMax));
  }

  async #closeDelayLines(name: string): Promise<void> {
    const lines = this.#delayLines.get(name) ?? [];
    this.#delayLines.delete(name);
    await Promise.all(lines.map((line) => line.close()));
  }

  /** Where packets to a host and from it leave for its link. */
  #ends(name: string): LinkEnd[] {
    return [{ device: this.#interface(name) }, { device: "eth0", namespace: name }];
  }

  #fixedMacOf({ address, kind }: Pick<Host, "address" | "kind">): string | undefined {
    if (this.config.kind === undefined || address === "") return undefined;
    return macAddressOf(kind === "node" ? address : publicAddressOf(address, this.config));
  }

  #port(host: string): string {
    return host === labHost ? bridgePort : this.#interface(host);
  }

  #interface(host: string): string {
    const link = this.#interfaces.get(host);
    if (link === undefined)
      throw new Error(`Unknown host ${JSON.stringify(host)}: must be one of ${[...this.#interfaces.keys()].join(", ")}`);
    return link;
  }
}

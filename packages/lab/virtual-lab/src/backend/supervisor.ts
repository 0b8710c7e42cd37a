// The hosts and processes of a virtual lab, as the targets of a real lab's fault handlers.
//
// Owns:  every process; killAll() kills them.
import type { LinkQuality } from "@lenj/faults";
import type { FaultTargets } from "@lenj/lab";
import { cutsOf, EventFeed, type Host, LabError, type LabEvent, Partitions, unknownName } from "@lenj/lab";
import { HostNetwork } from "@lenj/virtual-world";
import { Incarnation } from "../kernel/incarnation.js";
import type { LabLoop } from "../kernel/lab-loop.js";
import { LabProcess, type ProcessDefinition, type Program, type Supervision } from "../kernel/lab-process.js";

export class Supervisor implements FaultTargets, Supervision {
  /** Its own process, which no fault affects. */
  readonly own: Incarnation;
  readonly network: HostNetwork;
  readonly events: EventFeed;
  readonly hosts: Host[] = [];
  readonly processes: LabProcess[] = [];
  /** The power switch of each node. */
  readonly switches = new Map<string, { powerOff(): void; powerOn(): void }>();
  readonly skewsMs = new Map<string, number>();
  /** The processes whose API requests are rejected with 429. */
  readonly throttled = new Set<string>();
  readonly partitions = new Partitions(
    () => this.hosts,
    (links) => void (this.network.cuts = cutsOf(links)),
  );
  readonly #poweredOff = new Set<string>();

  constructor(
    readonly loop: LabLoop,
    pastEvents: readonly LabEvent[] = [],
  ) {
    this.own = new Incarnation(loop, "lab");
    this.network = new HostNetwork(loop);
    this.events = new EventFeed(this.own.clock, pastEvents);
  }

  get processNames(): string[] {
    return this.processes.map(({ name }) => name);
  }

  get cuts(): Partitions["cuts"] {
    return this.network.cuts;
  }

  /** Adds a process, and its host if that is new. */
  add<Running extends Program>(definition: ProcessDefinition<Running>, address: string): LabProcess<Running> {
    const added = new LabProcess(definition, this);
    const { host, name } = added;
    if (this.hostAt(address) === undefined) this.hosts.push({ name: host, address, kind: host === name ? "control-plane" : "node" });
    this.processes.push(added);
    return added;
  }

  hostAt(address: string): string | undefined {
    return this.hosts.find((host) => host.address === address)?.name;
  }

  process(name: string): LabProcess {
    return find("process", name, this.processes);
  }

  node(name: string): Host {
    return find(
      "node",
      name,
      this.hosts.filter(({ kind }) => kind === "node"),
    );
  }

  async restart(name: string): Promise<void> {
    await this.process(name).stop("SIGTERM");
    this.process(name).start();
  }

  isPoweredOn(host: string): boolean {
    return !this.#poweredOff.has(host);
  }

  async powerOff(node: string): Promise<void> {
    if (!this.isPoweredOn(this.node(node).name)) throw new LabError("FAILED_PRECONDITION", `${node} is already powered off`);
    this.#poweredOff.add(node);
    for (const one of this.processes) if (one.host === node) void one.stop("SIGKILL");
    this.switches.get(node)?.powerOff();
  }

  async powerOn(node: string): Promise<void> {
    if (!this.#poweredOff.delete(this.node(node).name)) throw new LabError("FAILED_PRECONDITION", `${node} is already powered on`);
    this.switches.get(node)?.powerOn();
    for (const one of this.processes) if (one.host === node) one.start();
  }

  async heal(host: string | undefined, other: string | undefined): Promise<void> {
    for (const name of [host, other]) if (name !== undefined) find("host", name, this.hosts);
    await this.partitions.heal(host, other);
  }

  linkOf(host: string): LinkQuality | undefined {
    return this.network.links.get(host);
  }

  async setLink(host: string, quality: LinkQuality | undefined): Promise<void> {
    if (quality === undefined) this.network.links.delete(host);
    else this.network.links.set(host, quality);
  }

  checkHasClock(name: string): void {
    if (this.process(name).definition.kind === "store")
      throw new LabError("FAILED_PRECONDITION", `Cannot skew the clock of ${name}: the store does not use the time of day`);
  }

  killAll(): void {
    for (const one of this.processes) void one.stop("SIGKILL");
  }
}

function find<T extends { readonly name: string }>(kind: string, name: string, all: readonly T[]): T {
  const found = all.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw unknownName(
    kind,
    name,
    all.map((one) => one.name),
  );
}

// The partitions between a lab's hosts. A link is blocked while any partition has it, so each begins and ends by itself.
import { KeyedLock } from "@lenj/base";
import { type Fault, settingOf } from "@lenj/faults";
import type { LabStatus } from "../../api/control.js";
import { type Host, labHost } from "../../topology/spec.js";

/** One direction between two hosts, or between a host and `labHost`. */
export type Link = readonly [from: string, to: string];

export class Partitions {
  /** By setting. */
  #active: ReadonlyMap<string, readonly Link[]> = new Map();
  /** By setting: those that cut their target from all hosts. */
  readonly #total = new Map<string, Fault<"partition">>();
  readonly #lock = new KeyedLock();

  /** `block` replaces all blocked links. */
  constructor(
    private readonly hosts: () => readonly Host[],
    private readonly block: (links: readonly Link[]) => Promise<void> | void,
  ) {}

  get cuts(): LabStatus["cuts"] {
    return cutsOf(linksIn(this.#active));
  }

  /** Whether the host cannot reach the lab's own address. */
  isIsolated(host: string): boolean {
    return linksIn(this.#active).some(([from, to]) => from === host && to === labHost);
  }

  has(fault: Fault<"partition">): boolean {
    return this.#active.has(settingOf(fault));
  }

  linksOf({ target, from, oneWay = false }: Fault<"partition">): Link[] {
    const hosts = this.hosts();
    // The control plane stays reachable: `lenj status` and kubectl come from the lab's address.
    const isCutFromLab = hosts.some(({ name, kind }) => name === target && kind !== "control-plane" && kind !== "machine");
    const targets = this.#withParts(target, from);
    const others = from === undefined ? hosts.map(({ name }) => name) : this.#withParts(from, target);
    const pairs = targets.flatMap((one) => others.filter((other) => !targets.includes(other)).map((other): Link => [one, other]));
    if (from === undefined && isCutFromLab) pairs.push([target, labHost]);
    return pairs.flatMap(([one, other]): Link[] => [[one, other], ...(oneWay ? [] : [[other, one] as const])]);
  }

  /** A node, and the hosts that stand on it, unless `other` is one of them. */
  #withParts(name: string, other: string | undefined): string[] {
    const parts = this.hosts().flatMap((host) => (host.standsOn === name ? host.name : []));
    return [name, ...(other !== undefined && parts.includes(other) ? [] : parts)];
  }

  set(fault: Fault<"partition">): Promise<void> {
    if (fault.from === undefined) this.#total.set(settingOf(fault), fault);
    return this.#change((active) => [...active, [settingOf(fault), this.linksOf(fault)]]);
  }

  /** A host that is cut from all others is cut from a new one too. */
  async onHostAdded(host: string): Promise<void> {
    const addedTo = (setting: string): Link[] => {
      const fault = this.#total.get(setting);
      return fault === undefined ? [] : this.linksOf({ ...fault, from: host });
    };
    if (this.#active.size > 0) await this.#change((active) => active.map(([setting, links]) => [setting, [...links, ...addedTo(setting)]]));
  }

  delete(fault: Fault<"partition">): Promise<void> {
    return this.#change((active) => active.filter(([setting]) => setting !== settingOf(fault)));
  }

  /** Takes these links out of every partition. An absent name matches every host. */
  heal(host: string | undefined, other: string | undefined): Promise<void> {
    const sides = [host && this.#withParts(host, other), other && this.#withParts(other, host)];
    const stays = (link: Link): boolean => !sides.every((side) => !side || side.some((name) => link.includes(name)));
    return this.#change((active) =>
      active
        .map(([setting, links]) => [setting, links.filter(stays)] as const)
        .filter(([, links]) => links.some((link) => !link.includes(labHost))),
    );
  }

  #change(next: (active: Entry[]) => Entry[]): Promise<void> {
    return this.#lock.run("", async () => {
      const active = new Map(next([...this.#active]));
      await this.block(linksIn(active));
      this.#active = active;
    });
  }
}

type Entry = readonly [setting: string, links: readonly Link[]];

const linksIn = (active: ReadonlyMap<string, readonly Link[]>): Link[] => [
  ...new Map([...active.values()].flat().map((link) => [link.join(" "), link])).values(),
];

export function cutsOf(links: readonly Link[]): LabStatus["cuts"] {
  const cuts = new Map<string, LabStatus["cuts"][number]>();
  for (const [from, to] of links.filter((link) => !link.includes(labHost))) {
    if (cuts.has(`${to} ${from}`)) cuts.set(`${to} ${from}`, [to, from]);
    else cuts.set(`${from} ${to}`, [from, to, "one-way"]);
  }
  return [...cuts.values()];
}

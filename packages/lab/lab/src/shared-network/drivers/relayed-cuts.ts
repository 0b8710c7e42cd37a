// Applies a partition between a host and another cluster on the nodes too, which may relay between the two.
//
// Owns:  one nftables table on each node, from the first such partition until the node's power-off.
import { getOrInsert, KeyedLock } from "@lenj/base";
import type { HitCounters } from "../../backends/backend.js";
import type { Link } from "../../backends/supervision/partitions.js";
import { run } from "../../host/drivers/run.js";
import { cutTable, formatRelayedCuts, type RelayedCut } from "../plan.js";

export interface RelayEnd {
  /** It is another cluster. */
  readonly isPeer: boolean;
  readonly ranges: readonly string[];
}

const nft = (node: string, input: string): Promise<string> => run("nsenter", [`--net=/run/netns/${node}`, "nft", "-f", "-"], { input });

export class RelayedCuts {
  #blocked: readonly Link[] = [];
  /** The rules of each node that is powered on. */
  readonly #rules = new Map<string, string | undefined>();
  /** By link. */
  readonly #counters = new Map<string, string>();
  readonly #lock = new KeyedLock();

  constructor(private readonly endOf: (host: string) => RelayEnd | undefined) {}

  setBlocked(links: readonly Link[]): Promise<void> {
    this.#blocked = links;
    return this.apply();
  }

  onPoweredOn(node: string): Promise<void> {
    this.#rules.set(node, undefined);
    return this.apply();
  }

  onPoweredOff(node: string): Promise<void> {
    return this.#lock.run("", async () => void this.#rules.delete(node));
  }

  /** Also after a host's pods have changed. */
  apply(): Promise<void> {
    return this.#lock.run("", async () => {
      const cuts = this.#cutsOf(this.#blocked);
      const rules = formatRelayedCuts(cuts);
      const outdated = [...this.#rules].filter(([, before]) => (before === undefined ? cuts.length > 0 : before !== rules));
      await Promise.all(outdated.map(([node]) => nft(node, rules).then(() => this.#rules.set(node, rules))));
    });
  }

  count(links: readonly Link[]): Promise<HitCounters> {
    return this.#lock.run("", async () => {
      const names = this.#cutsOf(links).map(({ name }) => name);
      const countOn = async (node: string): Promise<[string, number][]> =>
        [...(await nft(node, `list table ${cutTable}`)).matchAll(/counter (\w+) \{\s+packets (\d+)/g)]
          .filter(([, name = ""]) => names.includes(name))
          .map(([, name, packets]) => [`${node} ${name}`, Number(packets)]);
      const nodes = [...this.#rules].flatMap(([node, rules]) => (rules === undefined || names.length === 0 ? [] : node));
      return Object.fromEntries((await Promise.all(nodes.map(countOn))).flat());
    });
  }

  #cutsOf(links: readonly Link[]): RelayedCut[] {
    return links.flatMap((link) => {
      const [from, to] = link.map(this.endOf);
      if (from === undefined || to === undefined || from.isPeer === to.isPeer) return [];
      return { name: getOrInsert(this.#counters, link.join(" "), () => `cut${this.#counters.size}`), from: from.ranges, to: to.ranges };
    });
  }
}

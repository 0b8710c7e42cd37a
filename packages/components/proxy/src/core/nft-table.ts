// One nftables table as a value, and the scripts that bring the kernel to it. Pure.
//
// N1. Every script takes effect as a whole or not at all. It has one command on each line, as `NftTables` needs.
// N2. A chain exists before a map entry points at it and is deleted after the last entry that did.
import { nftElementsMax } from "@lenj/component-base";

export interface TableLayout {
  readonly family: "ip" | "ip6" | "inet";
  readonly name: string;
  /** Maps and sets whose elements change; `fixed` declares them. */
  readonly maps: readonly string[];
}

/** The parts of a table that change. */
export interface TableContent {
  /** Rules by chain name. */
  readonly chains: ReadonlyMap<string, readonly string[]>;
  /** Sets of addresses that packets fill themselves, by name, with the seconds after which an address is forgotten. */
  readonly affinitySets: ReadonlyMap<string, number>;
  /** Elements by map or set name; a map's element is "key : value". */
  readonly elements: ReadonlyMap<string, ReadonlySet<string>>;
}

export const emptyContent: TableContent = { chains: new Map(), affinitySets: new Map(), elements: new Map() };

/** Declares something in the table: "chain services", "rule services jump x". */
export const declare = ({ family, name }: TableLayout, kind: string, rest: string): string => `add ${kind} ${family} ${name} ${rest}`;

/** A script after which there is no such table, whether there was one or not. */
export const formatRemoval = ({ family, name }: Pick<TableLayout, "family" | "name">): string =>
  `add table ${family} ${name}\ndelete table ${family} ${name}\n`;

/** A script that replaces whatever the table held. `fixed` are the lines that declare what never changes. */
export function formatReplacement(layout: TableLayout, fixed: readonly string[], content: TableContent): string {
  const lines = [`add table ${layout.family} ${layout.name}`, ...fixed, ...changes(layout, emptyContent, content)];
  return `${formatRemoval(layout)}${lines.join("\n")}\n`;
}

/** A script from one content to the next; empty when nothing changed. */
export function formatChange(layout: TableLayout, installed: TableContent, desired: TableContent): string {
  const lines = changes(layout, installed, desired);
  return lines.length === 0 ? "" : `${lines.join("\n")}\n`;
}

interface ListedSet {
  readonly table: string;
  readonly name: string;
  readonly elem?: readonly { readonly elem?: { readonly val: string } }[];
}

/** A script that puts back the clients of the affinity sets that `content` has too. `listing`: of `nft -j list sets`, before a replacement. */
export function formatRemembered(layout: Pick<TableLayout, "family" | "name">, content: TableContent, listing: string): string {
  const { nftables } = JSON.parse(listing) as { readonly nftables: readonly { readonly set?: ListedSet }[] };
  const lines = nftables.flatMap(({ set }) => {
    const clients = (set?.elem ?? []).flatMap(({ elem }) => elem?.val ?? []);
    if (set?.table !== layout.name || !content.affinitySets.has(set.name) || clients.length === 0) return [];
    return `add element ${layout.family} ${layout.name} ${set.name} { ${clients.join(", ")} }\n`;
  });
  return lines.join("");
}

function changes({ family, name: table, maps }: TableLayout, installed: TableContent, desired: TableContent): string[] {
  const lines: string[] = [];
  const changedSets = [...desired.affinitySets].filter(([name, seconds]) => installed.affinitySets.get(name) !== seconds);
  const goneSets = [...installed.affinitySets.keys()].filter((name) => !desired.affinitySets.has(name));
  const goneChains = [...installed.chains.keys()].filter((name) => !desired.chains.has(name));
  const addressType = family === "ip6" ? "ipv6_addr" : "ipv4_addr";
  for (const [name, seconds] of changedSets)
    lines.push(`add set ${family} ${table} ${name} { type ${addressType}; flags dynamic,timeout; timeout ${seconds}s; }`);
  for (const chain of desired.chains.keys()) if (!installed.chains.has(chain)) lines.push(`add chain ${family} ${table} ${chain}`);
  for (const [chain, rules] of desired.chains) {
    const before = installed.chains.get(chain);
    if (before !== undefined && sameLines(before, rules)) continue;
    if (before !== undefined) lines.push(`flush chain ${family} ${table} ${chain}`);
    for (const rule of rules) lines.push(`add rule ${family} ${table} ${chain} ${rule}`);
  }
  for (const map of maps) {
    const [before, after] = [installed.elements.get(map) ?? new Set<string>(), desired.elements.get(map) ?? new Set<string>()];
    const gone = [...before].filter((element) => !after.has(element));
    const added = [...after].filter((element) => !before.has(element));
    if (gone.length > 0) lines.push(`delete element ${family} ${table} ${map} { ${gone.join(", ")} }`);
    if (added.length > 0) lines.push(`add element ${family} ${table} ${map} { ${added.join(", ")} }`);
  }
  for (const chain of goneChains) lines.push(`flush chain ${family} ${table} ${chain}`);
  for (const chain of goneChains) lines.push(`delete chain ${family} ${table} ${chain}`);
  for (const name of goneSets) lines.push(`delete set ${family} ${table} ${name}`);
  return lines;
}

function sameLines(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((line, position) => line === b[position]);
}

/** The items in parts that fit into one rule's set or map. */
export const inRuleSizedParts = <T>(items: readonly T[]): T[][] =>
  Array.from({ length: Math.ceil(items.length / nftElementsMax) }, (_, part) =>
    items.slice(part * nftElementsMax, (part + 1) * nftElementsMax),
  );

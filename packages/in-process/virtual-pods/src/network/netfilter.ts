// The nftables ruleset of a node. It takes the same scripts that the proxy gives to `nft -f` on a real node.
import { type Clock, invariant } from "@lenj/base";
import { compileRule, parseElements, type Rule, type RuleContext } from "./nft-rule.js";

export type Hook = "prerouting" | "input" | "forward" | "output" | "postrouting";
export type Verdict = "accept" | "drop" | "reject";

interface Chain {
  readonly declaration: string;
  readonly rules: { readonly text: string; readonly evaluate: Rule }[];
}

interface NamedSet {
  readonly kind: string;
  readonly declaration: string;
  readonly elements: Map<string, string>;
  readonly expiriesMs: Map<string, number>;
}

interface Table {
  readonly chains: Map<string, Chain>;
  readonly sets: Map<string, NamedSet>;
}

export type SavedTables = readonly {
  readonly name: string;
  readonly chains: readonly { readonly name: string; readonly declaration: string; readonly rules: readonly string[] }[];
  readonly sets: Table["sets"];
}[];

export class Netfilter {
  readonly #tables = new Map<string, Table>();
  /** By priority. */
  #baseChains: { readonly hook: string; readonly table: Table; readonly name: string }[] = [];

  constructor(readonly clock: Clock) {}

  execute(script: string): void {
    for (const line of script.split("\n")) if (line !== "") this.#executeLine(line);
    this.#findBaseChains();
  }

  save(): SavedTables {
    return [...this.#tables].map(([table, { chains, sets }]) => ({
      name: table,
      chains: [...chains].map(([name, { declaration, rules }]) => ({ name, declaration, rules: rules.map(({ text }) => text) })),
      sets: structuredClone(sets),
    }));
  }

  restore(tables: SavedTables): void {
    for (const table of tables) {
      const chains = new Map<string, Chain>();
      for (const { name, declaration, rules } of table.chains)
        chains.set(name, { declaration, rules: rules.map((text) => ({ text, evaluate: compileRule(text) })) });
      this.#tables.set(table.name, { chains, sets: structuredClone(table.sets) });
    }
    this.#findBaseChains();
  }

  #findBaseChains(): void {
    this.#baseChains = [...this.#tables.values()]
      .flatMap((table) =>
        [...table.chains].flatMap(([name, { declaration }]) => {
          const [, hook, priority] = /hook (\w+) priority (-?\d+)/.exec(declaration) ?? [];
          return hook === undefined ? [] : [{ hook, table, name, priority: Number(priority) }];
        }),
      )
      .sort((one, other) => one.priority - other.priority);
  }

  /** NAT changes the context's packet. */
  evaluate(hook: Hook, context: Omit<RuleContext, "elements" | "update">): Verdict {
    for (const { table, name } of this.#baseChains.filter((chain) => chain.hook === hook)) {
      const verdict = runChain(table, name, {
        ...context,
        elements: (set) => this.#unexpired(named(table.sets, set)),
        update: (set, key) => {
          const { declaration, elements, expiriesMs } = named(table.sets, set);
          elements.set(key, "");
          expiriesMs.set(key, this.clock.monotonicMs() + Number(/timeout (\d+)s/.exec(declaration)?.[1]) * 1000);
        },
      });
      if (verdict === "drop" || verdict === "reject") return verdict;
    }
    return "accept";
  }

  /** In the layout of `nft list`. `path` is a prefix of [TABLE, KIND, NAME]. */
  list(...path: readonly string[]): string {
    const isListed = (...names: string[]): boolean => names.every((name, at) => (path[at] ?? name) === name);
    const block = (head: string, lines: readonly string[]): string =>
      `\t${head} {\n${lines.map((line) => line && `\t\t${line}\n`).join("")}\t}\n`;
    const tables = [...this.#tables].map(([table, { sets, chains }]) => {
      const blocks: string[] = [];
      for (const [name, set] of sets) {
        const elements = [...this.#unexpired(set)].map(([key, value]) => (value === "" ? key : `${key} : ${value}`)).join(",\n\t\t\t     ");
        if (isListed(table, set.kind, name))
          blocks.push(block(`${set.kind} ${name}`, [...set.declaration.split(/; ?/), elements && `elements = { ${elements} }`]));
      }
      for (const [name, { declaration, rules }] of chains)
        if (isListed(table, "chain", name))
          blocks.push(block(`chain ${name}`, [declaration && `${declaration} policy accept;`, ...rules.map(({ text }) => text)]));
      return blocks.length === 0 ? "" : `table ip ${table} {\n${blocks.join("\n")}}\n`;
    });
    return tables.join("");
  }

  #unexpired({ elements, expiriesMs }: NamedSet): ReadonlyMap<string, string> {
    if (expiriesMs.size === 0) return elements;
    return new Map([...elements].filter(([key]) => named(expiriesMs, key) > this.clock.monotonicMs()));
  }

  #executeLine(line: string): void {
    const [verb, kind = "", , tableName = "", name = "", ...words] = line.split(" ");
    const command = `${verb} ${kind}`;
    const text = words.join(" ");
    const declaration = text.slice(2, -2);
    const table: Table = this.#tables.get(tableName) ?? { chains: new Map(), sets: new Map() };
    const { chains, sets } = table;
    if (command === "add table") this.#tables.set(tableName, table);
    else if (command === "delete table") this.#tables.delete(tableName);
    else if (command === "add chain") chains.set(name, { declaration, rules: [] });
    else if (command === "flush chain") named(chains, name).rules.length = 0;
    else if (command === "delete chain") chains.delete(name);
    else if (command === "add rule") named(chains, name).rules.push({ text, evaluate: compileRule(text) });
    else if (command === "add set" || command === "add map")
      sets.set(name, { kind, declaration, elements: new Map(), expiriesMs: new Map() });
    else if (command === "delete set") sets.delete(name);
    else if (command === "add element") for (const [key, value] of parseElements(text)) named(sets, name).elements.set(key, value);
    else if (command === "delete element") for (const [key] of parseElements(text)) named(sets, name).elements.delete(key);
    else throw new Error(`Unsupported nftables command: ${line}`);
  }
}

/** Undefined: the calling chain continues. */
function runChain(table: Table, name: string, context: RuleContext): string | undefined {
  for (const { evaluate } of named(table.chains, name).rules) {
    const [verdict, target] = evaluate(context)?.split(" ") ?? [];
    if (verdict === "return") return undefined;
    const result = target === undefined ? verdict : runChain(table, target, context);
    if (result !== undefined || verdict === "goto") return result;
  }
  return undefined;
}

function named<T>(objects: ReadonlyMap<string, T>, name: string): T {
  const object = objects.get(name);
  invariant(object !== undefined, () => `nftables has no ${name}`);
  return object;
}

// Sums of resources by name: exact, in the notation in which they were written.
import { Quantity } from "@lenj/apimachinery";

export type Amounts = ReadonlyMap<string, Quantity>;
type ResourceList = Readonly<Record<string, string | number>>;

export const nothing: Amounts = new Map();

export function parseAmounts(list: ResourceList | undefined): Amounts {
  return list === undefined ? nothing : new Map(Object.entries(list).map(([name, text]) => [name, Quantity.parse(String(text))]));
}

export function formatAmounts(amounts: Amounts): Record<string, string> {
  return Object.fromEntries([...amounts].map(([name, quantity]) => [name, quantity.toString()]));
}

export function addAmounts(a: Amounts, b: Amounts): Amounts {
  if (b.size === 0) return a;
  const sum = new Map(a);
  for (const [name, quantity] of b) sum.set(name, sum.get(name)?.add(quantity) ?? quantity);
  return sum;
}

export function maxAmounts(a: Amounts, b: Amounts): Amounts {
  const most = new Map(a);
  for (const [name, quantity] of b) if ((most.get(name)?.compare(quantity) ?? -1) < 0) most.set(name, quantity);
  return most;
}

export function pickAmounts(amounts: Amounts, isWanted: (name: string) => boolean): Amounts {
  return new Map([...amounts].filter(([name]) => isWanted(name)));
}

/** Nothing finer than a thousandth is accounted for. */
export function roundResourceList(list: Record<string, string> | undefined): void {
  if (list === undefined) return;
  for (const [resource, text] of Object.entries(list)) {
    if (!/[nu.]|e-/i.test(text)) continue;
    list[resource] = Quantity.parse(text).roundUp(-3).toString();
  }
}

// The rules of all service ports, kept so that a change costs what it changes. Pure.
//
// R1. Chains and affinity sets belong to one port. Elements may be claimed by several: one stays until its last claim is gone.
// R2. A map has one value for a key, or the kernel refuses the whole table. Where Services claim the same address and port, the claim that
//     is last in the alphabet holds: the same on every node, and a cluster IP's ("svc-") before an external one's ("ext-").
import { type MapName, mapNames, type RuleSet } from "./service-table.js";

/** The part of the rules that one service port makes. */
export interface Part {
  readonly chains: readonly (readonly [string, readonly string[]])[];
  readonly affinitySets: readonly (readonly [string, number])[];
  readonly elements: readonly (readonly [MapName, string])[];
}

/** Of all rules only those that a change touches. */
export interface RuleChange {
  readonly before: RuleSet;
  readonly after: RuleSet;
}

export class RuleLedger {
  readonly #parts = new Map<string, readonly Part[]>();
  /** Elements by map and key, in the order of the alphabet. */
  readonly #claims = new Map<string, string[]>();

  /** Owners that have rules. */
  get size(): number {
    return this.#parts.size;
  }

  whole(): RuleSet {
    const parts = [...this.#parts.values()].flat();
    return this.#rulesOf(parts, parts);
  }

  /** Puts parts in the place of those that their owners had. */
  replace(partsByOwner: ReadonlyMap<string, readonly Part[]>): RuleChange {
    const gone = [...partsByOwner.keys()].flatMap((owner) => this.#parts.get(owner) ?? []);
    const come = [...partsByOwner.values()].flat();
    const touched = [...gone, ...come];
    const before = this.#rulesOf(gone, touched);
    for (const { elements } of gone) for (const [map, element] of elements) this.#release(keyOf(map, element), element);
    for (const { elements } of come) for (const [map, element] of elements) this.#claim(keyOf(map, element), element);
    for (const [owner, parts] of partsByOwner) {
      if (parts.length === 0) this.#parts.delete(owner);
      else this.#parts.set(owner, parts);
    }
    return { before, after: this.#rulesOf(come, touched) };
  }

  #claim(key: string, element: string): void {
    this.#claims.set(key, [...(this.#claims.get(key) ?? []), element].sort());
  }

  #release(key: string, element: string): void {
    const claims = this.#claims.get(key) ?? [];
    claims.splice(claims.indexOf(element), 1);
    if (claims.length === 0) this.#claims.delete(key);
  }

  /** The chains and sets of `parts`, and what holds now for the keys that `claiming` names. */
  #rulesOf(parts: readonly Part[], claiming: readonly Part[]): RuleSet {
    const elements = new Map(mapNames.map((name) => [name, new Set<string>()]));
    for (const [map, element] of claiming.flatMap((part) => part.elements)) {
      const holding = this.#claims.get(keyOf(map, element))?.at(-1);
      if (holding !== undefined) elements.get(map)?.add(holding);
    }
    return {
      chains: new Map(parts.flatMap((part) => part.chains)),
      affinitySets: new Map(parts.flatMap((part) => part.affinitySets)),
      elements,
    };
  }
}

const keyOf = (map: MapName, element: string): string => `${map} ${element.split(" : ", 1)[0]}`;

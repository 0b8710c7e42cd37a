// What nodes are like, apart from their pods: which values their labels have, which images they hold. Counted when first asked for.
import type { corev1 } from "@lenj/proto/k8s";

/** As if it were the effect of a taint; see `hasTaint`. */
export const cordoned = "Cordoned";

export class Landscape {
  readonly #domains = new Map<string, ReadonlyMap<string, number>>();
  readonly #images = new Map<string, number>();
  #effects: ReadonlySet<string | undefined> | undefined;

  constructor(readonly nodes: readonly corev1.Node[]) {}

  /** Nodes by value of a label. */
  domains(key: string): ReadonlyMap<string, number> {
    let domains = this.#domains.get(key);
    if (domains === undefined) {
      const counts = new Map<string, number>();
      for (const { metadata } of this.nodes) {
        const value = metadata?.labels?.[key];
        if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + 1);
      }
      this.#domains.set(key, counts);
      domains = counts;
    }
    return domains;
  }

  /** Nodes that have a label for all of the keys, where all have one or none. */
  haveAll(keys: readonly string[]): boolean {
    return keys.every((key) => {
      let count = 0;
      for (const nodes of this.domains(key).values()) count += nodes;
      return count === this.nodes.length;
    });
  }

  /** Whether any node has a taint of one of the effects, or is cordoned. */
  hasTaint(...effects: readonly string[]): boolean {
    this.#effects ??= new Set(
      this.nodes.flatMap(({ spec }) => [
        ...(spec?.unschedulable === true ? [cordoned] : []),
        ...(spec?.taints ?? []).map(({ effect }) => effect),
      ]),
    );
    return effects.some((effect) => this.#effects?.has(effect) === true);
  }

  /** The share of all nodes that have the image. */
  shareWithImage(name: string): number {
    let count = this.#images.get(name);
    if (count === undefined) {
      count = this.nodes.filter(({ status }) => status?.images?.some(({ names }) => names?.includes(name)) === true).length;
      this.#images.set(name, count);
    }
    return count / this.nodes.length;
  }
}

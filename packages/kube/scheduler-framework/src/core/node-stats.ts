// Statistics over all nodes that do not depend on their pods: label values, taints and images. Computed lazily.

import { getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

/** A pseudo taint effect for `hasTaint` that stands for `spec.unschedulable`. */
export const cordoned = "Cordoned";

export class NodeStats {
  readonly #domains = new Map<string, ReadonlyMap<string, number>>();
  readonly #images = new Map<string, number>();
  #effects: ReadonlySet<string | undefined> | undefined;

  constructor(readonly nodes: readonly corev1.Node[]) {}

  /** The number of nodes for each value of a label. */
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

  /** Whether every node has all of these labels. */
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
    const count = getOrInsert(
      this.#images,
      name,
      () => this.nodes.filter(({ status }) => status?.images?.some(({ names }) => names?.includes(name)) === true).length,
    );
    return count / this.nodes.length;
  }
}

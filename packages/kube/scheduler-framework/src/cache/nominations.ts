// Room that is kept on nodes for pods that have no node yet.
import type { PlacedPod } from "../core/node-snapshot.js";

interface Nomination {
  readonly node: string;
  readonly placed: PlacedPod;
}

export class Nominations {
  readonly #byPod = new Map<string, Nomination>();
  readonly #byNode = new Map<string, readonly PlacedPod[]>();

  /** Of the pod with this name; undefined: none. */
  nodeOf(key: string): string | undefined {
    return this.#byPod.get(key)?.node;
  }

  on(node: string): readonly PlacedPod[] {
    return this.#byNode.get(node) ?? [];
  }

  /** Does not change later. */
  byNode(): ReadonlyMap<string, readonly PlacedPod[]> {
    return new Map(this.#byNode);
  }

  put(key: string, node: string, placed: PlacedPod): void {
    const known = this.#byPod.get(key);
    // The api-server's word for what is known already.
    if (known?.node === node && known.placed.pod.metadata?.generation === placed.pod.metadata?.generation) return;
    this.remove(key);
    this.#byPod.set(key, { node, placed });
    this.#byNode.set(node, [...this.on(node), placed]);
  }

  /** The node whose room is free now; undefined: none was kept. */
  remove(key: string): string | undefined {
    const known = this.#byPod.get(key);
    if (known === undefined) return undefined;
    const { node, placed } = known;
    this.#byPod.delete(key);
    const others = this.on(node).filter((other) => other !== placed);
    if (others.length > 0) this.#byNode.set(node, others);
    else this.#byNode.delete(node);
    return node;
  }
}

// Caches filter and preemption results for the next pod with the same signature. When many identical pods are unschedulable, each one
// then costs only an evaluation of the nodes that changed.
//
// FC1. It applies only if every filter depends on one node alone. The caller reevaluates nodes that have nominated pods.
// FC2. A NodeInfo is immutable, so a result stays valid as long as that NodeInfo is in use.
import type { Plugin, PreemptionPlan, Rejection } from "./framework.js";
import type { NodeInfo, PlacedPod } from "./node-snapshot.js";
import { signatureOf } from "./pod-signature.js";

export interface CachedResults {
  readonly rejections: WeakMap<NodeInfo, Rejection | "none">;
  readonly plans: WeakMap<NodeInfo, PreemptionPlan | "none">;
}

const noResults = (): CachedResults => ({ rejections: new WeakMap(), plans: new WeakMap() });

export class FilterCache {
  #signature = "";
  #results = noResults();

  /** Undefined: there is nothing to gain, or FC1 does not hold. */
  about({
    pod,
    filters,
  }: {
    readonly pod: PlacedPod;
    readonly filters: readonly { readonly plugin: Plugin }[];
  }): CachedResults | undefined {
    if (!filters.every(({ plugin }) => plugin.isLocal === true)) return undefined;
    const signature = `${pod.pod.spec?.priority ?? 0} ${signatureOf(pod)}`;
    if (signature === this.#signature) return this.#results;
    // Caching starts with the second identical pod; a single pod would gain nothing.
    this.#signature = signature;
    this.#results = noResults();
    return undefined;
  }
}

/** The cached result for the node, or else that of `evaluate`. */
export function cached<T extends object>(
  seen: WeakMap<NodeInfo, T | "none"> | undefined,
  node: NodeInfo,
  evaluate: () => T | undefined,
): T | undefined {
  const known = seen?.get(node);
  if (known !== undefined) return known === "none" ? undefined : known;
  const found = evaluate();
  seen?.set(node, found ?? "none");
  return found;
}

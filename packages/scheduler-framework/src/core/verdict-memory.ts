// What nodes said to a pod, for the next one that asks for the same: where many equal pods find no room, each costs a look at the nodes
// that have changed since.
//
// VM1. It serves only pods about which each filter looks at one node alone; the caller looks anew where room is kept for others.
// VM2. A NodeInfo never changes, so what was seen on it holds for as long as it is there.
import { demandOf } from "./demand.js";
import type { Filters } from "./filtering.js";
import type { Rejection } from "./framework.js";
import type { NodeInfo } from "./node-snapshot.js";
import type { PreemptionPlan } from "./preemption.js";

export interface Verdicts {
  readonly rejections: WeakMap<NodeInfo, Rejection | "none">;
  readonly plans: WeakMap<NodeInfo, PreemptionPlan | "none">;
}

const nothingSeen = (): Verdicts => ({ rejections: new WeakMap(), plans: new WeakMap() });

export class VerdictMemory {
  #demand = "";
  #verdicts = nothingSeen();

  /** Undefined: there is nothing to gain, or VM1 does not hold. */
  about({ pod, filters }: Filters): Verdicts | undefined {
    if (!filters.every(({ plugin }) => plugin.isLocal === true)) return undefined;
    const demand = `${pod.pod.spec?.priority ?? 0} ${demandOf(pod)}`;
    if (demand === this.#demand) return this.#verdicts;
    // One pod alone would only leave things behind that nobody asks for.
    this.#demand = demand;
    this.#verdicts = nothingSeen();
    return undefined;
  }
}

/** What is known of the node, else what `look` finds. */
export function recall<T extends object>(
  seen: WeakMap<NodeInfo, T | "none"> | undefined,
  node: NodeInfo,
  look: () => T | undefined,
): T | undefined {
  const known = seen?.get(node);
  if (known !== undefined) return known === "none" ? undefined : known;
  const found = look();
  seen?.set(node, found ?? "none");
  return found;
}

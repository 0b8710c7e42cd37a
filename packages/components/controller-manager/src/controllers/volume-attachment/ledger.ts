// What the attach-detach controller remembers between reconciles. As upstream, a restart forgets it, and the timers begin again.
//
// Owns:  for each node, the volumes that were promised to it, since when it should have released others, and which pods wait.
// AL1. A volume is promised to a node before that is written, because the reconcile of another node may not see the write yet.
//      The promise ends only in a later reconcile of that node, whose caches do reflect the write.
import type { Clock } from "@lenj/base";

export interface NodeEntry {
  /** Attached names of the volumes that the node has, or is about to get. */
  readonly promised: readonly string[];
  /** Its attachments that no pod needs. */
  readonly unwanted: readonly string[];
  /** One key for each pod and volume that another node has. */
  readonly waiting: readonly string[];
}

export interface NodeHistory {
  /** How long each of `unwanted` has been so. */
  readonly unwantedMs: ReadonlyMap<string, number>;
  /** Those of `waiting` that were in the node's last entry. */
  readonly known: ReadonlySet<string>;
}

export class AttachmentLedger {
  readonly #promised = new Map<string, ReadonlySet<string>>();
  readonly #unwantedSinceMs = new Map<string, ReadonlyMap<string, number>>();
  readonly #waiting = new Map<string, ReadonlySet<string>>();

  constructor(private readonly clock: Clock) {}

  get waitingNodes(): string[] {
    return [...this.#waiting.keys()];
  }

  /** AL1 */
  nodesPromised(volume: string): string[] {
    return [...this.#promised].flatMap(([node, volumes]) => (volumes.has(volume) ? [node] : []));
  }

  /** Replaces the node's entry. */
  record(node: string, { promised, unwanted, waiting }: NodeEntry): NodeHistory {
    const nowMs = this.clock.monotonicMs();
    const sinceMs = new Map(unwanted.map((name) => [name, this.#unwantedSinceMs.get(node)?.get(name) ?? nowMs]));
    const known = this.#waiting.get(node) ?? new Set<string>();
    keepUnlessEmpty(this.#promised, node, new Set(promised));
    keepUnlessEmpty(this.#unwantedSinceMs, node, sinceMs);
    keepUnlessEmpty(this.#waiting, node, new Set(waiting));
    return { unwantedMs: new Map([...sinceMs].map(([name, atMs]) => [name, nowMs - atMs])), known };
  }
}

function keepUnlessEmpty<T extends { readonly size: number }>(byNode: Map<string, T>, node: string, value: T): void {
  if (value.size > 0) byNode.set(node, value);
  else byNode.delete(node);
}

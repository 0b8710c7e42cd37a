// The writes of all API servers, linked by the causes that their senders gave. Timing plays no part. Pure.
import type { RecordedWrite } from "@lenj/apiserver/write-journal";
import type { Timed } from "@lenj/base/journal";

export type Write = Timed<RecordedWrite>;

export interface Effect {
  readonly write: Write;
  /** 0 for the write whose effects these are. */
  readonly depth: number;
}

export class WriteGraph {
  /** Oldest first. */
  readonly writes: readonly Write[];
  readonly #byRevision = new Map<number, Write>();
  readonly #effectCounts = new Map<number, number>();

  /** `writes` are in the order in which they were read. */
  constructor(writes: readonly Write[]) {
    for (const write of writes) {
      // A store that was restored from a backup repeats revisions. What followed them before is undone.
      if (this.#byRevision.has(write.revision))
        for (const revision of this.#byRevision.keys()) if (revision > write.revision) this.#byRevision.delete(revision);
      this.#byRevision.set(write.revision, write);
    }
    this.writes = [...this.#byRevision.values()].sort((a, b) => a.revision - b.revision);
    for (const { causes } of this.writes) for (const cause of causes) this.#effectCounts.set(cause, this.countEffects(cause) + 1);
  }

  get(revision: number): Write | undefined {
    return this.#byRevision.get(revision);
  }

  /** Only the direct effects. */
  countEffects(revision: number): number {
    return this.#effectCounts.get(revision) ?? 0;
  }

  /** The revisions of the direct and indirect causes, oldest first. Some may not be in the journal. */
  ancestorsOf(write: Write): number[] {
    const found = new Set(write.causes);
    for (const revision of found) for (const cause of this.get(revision)?.causes ?? []) found.add(cause);
    return [...found].sort((a, b) => a - b);
  }

  /** A tree in depth-first order. A write with several causes appears once, below the latest of them. */
  effectsOf(root: Write): Effect[] {
    const children = new Map<number, Write[]>([[root.revision, []]]);
    for (const write of this.writes) {
      const siblings = children.get(Math.max(...write.causes.filter((cause) => children.has(cause))));
      siblings?.push(write);
      if (siblings !== undefined) children.set(write.revision, []);
    }
    const effects: Effect[] = [];
    const stack = [{ write: root, depth: 0 }];
    for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
      effects.push(next);
      for (const write of children.get(next.write.revision)?.toReversed() ?? []) stack.push({ write, depth: next.depth + 1 });
    }
    return effects;
  }
}

export function actionOf({ verb, subresource, isRemoved }: Write): string {
  if (subresource === "binding") return "bind";
  if (subresource === "eviction") return "evict";
  if (isRemoved) return "delete";
  return verb.startsWith("delete") ? "mark for deletion" : `${verb} ${subresource}`.trimEnd();
}

export const actorOf = ({ user }: Write): string =>
  user.replace(/^system:node:/, "kubelet on ").replace(/^system:(serviceaccount:kube-system:)?/, "");

export const isByUser = ({ user }: Write): boolean => !user.startsWith("system:");

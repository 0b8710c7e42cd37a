import { invariant } from "@lenj/base";
import type { KeyEntry } from "./key-entry.js";

/** Items are kept in blocks: an array of some hundred thousand holds everybody up while it is copied to grow. */
const blockItemsMax = 4_096;

/** Never empty. */
interface Block {
  readonly at: number[];
  readonly entries: KeyEntry[];
  readonly mains: number[];
}

/** First-in first-out list of changes, each with the revision at which it became droppable. */
export class DropList {
  #blocks: Block[] = [];
  /** Items of the first block that have left. */
  #head = 0;

  /** Revision at which the oldest item became droppable; Infinity when the list is empty. */
  get firstAt(): number {
    return this.#blocks[0]?.at[this.#head] ?? Number.POSITIVE_INFINITY;
  }

  /** `at` never goes down from one call to the next. */
  push(at: number, entry: KeyEntry, main: number): void {
    const last = this.#blocks[this.#blocks.length - 1];
    if (last === undefined || last.at.length >= blockItemsMax) {
      this.#blocks.push({ at: [at], entries: [entry], mains: [main] });
      return;
    }
    last.at.push(at);
    last.entries.push(entry);
    last.mains.push(main);
  }

  /** Takes over what became droppable at `at`, where other items may have come after that. Nothing of `at` or later has left either list. */
  insert(at: number, others: DropList): void {
    const later: Block[] = [];
    for (let last = this.#blocks.at(-1); last !== undefined; last = this.#blocks.at(-1)) {
      const kept = last.at.findLastIndex((one) => one <= at) + 1;
      if (kept < last.at.length)
        later.unshift({ at: last.at.splice(kept), entries: last.entries.splice(kept), mains: last.mains.splice(kept) });
      if (kept > 0) break;
      this.#blocks.pop();
    }
    this.#blocks = [...this.#blocks, ...others.#blocks, ...later];
    this.#leaveSpentBlock();
  }

  shift(): { readonly entry: KeyEntry; readonly main: number } {
    const entry = this.#blocks[0]?.entries[this.#head];
    const main = this.#blocks[0]?.mains[this.#head];
    invariant(entry !== undefined && main !== undefined, () => "drop list is empty");
    this.#head += 1;
    this.#leaveSpentBlock();
    return { entry, main };
  }

  #leaveSpentBlock(): void {
    if (this.#head !== this.#blocks[0]?.at.length) return;
    this.#blocks.shift();
    this.#head = 0;
  }
}

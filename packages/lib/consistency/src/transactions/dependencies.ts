// Which transactions must precede which. Source: Adya, "Weak Consistency" (1999), section 3.1.
//
// Where each of many transactions precedes each of many others, the dependencies pass through a junction: a node that is no transaction.
import { countBefore } from "@lenj/base";
import type { Operation } from "../history.js";
import type { Append, List, Lists } from "./lists.js";

export interface Dependency {
  /** `ww`: `to` appended after `from`. `wr`: it read what `from` appended. `rw`: it appended what `from` did not read. `rt`: it began after `from` ended. */
  readonly type: "ww" | "wr" | "rw" | "rt";
  readonly from: number;
  readonly to: number;
  readonly key?: string;
  /** For `wr` that of `from`, and otherwise that of `to`. */
  readonly append?: Append;
}

export class Dependencies {
  readonly all: Dependency[] = [];
  /** For a list: the committed transactions whose appends no read has, if there are several. Their order is open. */
  readonly unordered: { readonly key: string; readonly transactions: readonly number[] }[] = [];
  /** The transactions come first, and then the junctions. */
  size: number;

  constructor({ lists, isCommitted }: Lists) {
    this.size = isCommitted.length;
    for (const list of lists) this.#addList(list, isCommitted);
  }

  #add(dependency: Dependency): void {
    if (dependency.from !== dependency.to) this.all.push(dependency);
  }

  #addList({ key, order, appends, reads }: List, isCommitted: readonly boolean[]): void {
    if (order === undefined) return;
    const before = (type: "ww" | "rw", from: number, append: Append): void =>
      this.#add({ type, from, to: append.transaction, key, append });
    const unread = new Map<number, Append>();
    for (const append of appends.values())
      if (append.position === undefined && isCommitted[append.transaction]) unread.set(append.transaction, append);
    for (const append of [...order, ...unread.values()]) {
      const previous = order[(append.position ?? order.length) - 1];
      if (previous !== undefined) before("ww", previous.transaction, append);
    }
    const sawAll = new Set<number>();
    for (const { transaction, foreign } of reads) {
      const [last, next] = [order[foreign - 1], order[foreign]];
      if (last !== undefined) this.#add({ type: "wr", from: last.transaction, to: transaction, key, append: last });
      if (next === undefined) sawAll.add(transaction);
      else before("rw", transaction, next);
    }
    if (unread.size > 1) this.unordered.push({ key, transactions: [...unread.keys()] });
    const join = (readers: readonly number[], later: readonly Append[]): void => {
      if (readers.length === 0 || later.length === 0) return;
      const junction = this.size++;
      for (const from of readers) this.#add({ type: "rw", from, to: junction });
      for (const append of later) before("rw", junction, append);
    };
    // A reader does not precede itself. Two readers that both append are a lost update, which needs no cycle.
    const [readers, later] = [[...sawAll], [...unread.values()]];
    join(
      readers.filter((one) => !unread.has(one)),
      later,
    );
    join(
      readers.filter((one) => unread.has(one)),
      later.filter(({ transaction }) => !sawAll.has(transaction)),
    );
  }

  /** A chain of junctions, one for each acknowledgement, stands for the time. */
  addRealTime(operations: readonly Operation[], isCommitted: readonly boolean[]): void {
    const ends = operations.flatMap(({ outcome, completed }, transaction) => (outcome === "ok" ? { completed, transaction } : []));
    ends.sort((a, b) => a.completed - b.completed);
    const first = this.size;
    this.size += ends.length;
    for (const [at, { transaction }] of ends.entries()) {
      this.#add({ type: "rt", from: transaction, to: first + at });
      if (at > 0) this.#add({ type: "rt", from: first + at - 1, to: first + at });
    }
    for (const [to, { invoked }] of operations.entries()) {
      const count = countBefore(ends, ({ completed }) => completed < invoked);
      if (count > 0 && isCommitted[to]) this.#add({ type: "rt", from: first + count - 1, to });
    }
  }
}

// What the reads of a history prove about each list: the order of its elements, and the anomalies that need no cycle.
//
// L1. An element is appended to a key only once, so a read names the transactions that it has seen, and their order.
// L2. A transaction with an unknown outcome has committed if a read has one of its elements. Otherwise it is taken to have failed.
import { getOrInsert } from "@lenj/base";
import type { Anomaly, AnomalyKind } from "../finding.js";
import { formatValue, type Operation } from "../history.js";
import type { Element, Step } from "./steps.js";

/** Transactions are named by their position in the history. */
export interface Append {
  readonly transaction: number;
  readonly element: Element;
  /** The same transaction's previous append to this list. */
  readonly previous: Append | undefined;
  isLast: boolean;
  /** In the longest read. */
  position?: number;
}

export interface Read {
  readonly transaction: number;
  readonly elements: readonly Element[];
  /** The transaction's latest append to this list before the read. */
  readonly own: Append | undefined;
  /** How many elements precede its own. */
  foreign: number;
}

export interface List {
  readonly key: string;
  readonly appends: Map<Element, Append>;
  readonly reads: Read[];
  /** The appends of the longest read. Undefined if the reads contradict each other or the appends. */
  order?: readonly Append[] | undefined;
}

export interface Lists {
  readonly lists: readonly List[];
  readonly isCommitted: readonly boolean[];
  readonly anomalies: readonly Anomaly[];
}

type Report = (kind: AnomalyKind, text: string, transaction: number, witness?: number) => void;

export function readLists(operations: readonly Operation[]): Lists {
  const lists = collect(operations);
  const isCommitted = operations.map(({ outcome }) => outcome === "ok");
  const anomalies: Anomaly[] = [];
  for (const list of lists) {
    const report: Report = (kind, text, transaction, witness) => {
      const [operation, witnesses] = [
        operations[transaction] as Operation,
        witness === undefined ? [] : [operations[witness] as Operation],
      ];
      anomalies.push({ kind, text: `key ${formatValue(list.key)}: ${text}`, operation, witnesses });
    };
    list.order = findOrder(list, operations, report);
    if (list.order === undefined) continue;
    for (const { transaction } of list.order) isCommitted[transaction] = true; // L2
    for (const read of list.reads) checkRead(read, list, report);
  }
  return { lists, isCommitted, anomalies };
}

function collect(operations: readonly Operation[]): List[] {
  const lists = new Map<string, List>();
  for (const [transaction, { value, outcome }] of operations.entries()) {
    const latest = new Map<List, Append>();
    for (const [f, given, argument] of value as readonly Step[]) {
      const key = String(given);
      const list = getOrInsert(lists, key, (): List => ({ key, appends: new Map(), reads: [] }));
      const previous = latest.get(list);
      if (f === "append") {
        const append = { transaction, element: argument, previous, isLast: true };
        if (previous !== undefined) previous.isLast = false;
        list.appends.set(argument, append);
        latest.set(list, append);
      } else if (outcome === "ok") list.reads.push({ transaction, elements: argument ?? [], own: previous, foreign: 0 });
    }
  }
  return [...lists.values()];
}

function findOrder({ reads, appends }: List, operations: readonly Operation[], report: Report): Append[] | undefined {
  if (reads.length === 0) return [];
  const longest = reads.reduce((one, other) => (other.elements.length > one.elements.length ? other : one));
  for (const { transaction, elements } of reads) {
    const at = elements.findIndex((element, position) => element !== longest.elements[position]);
    if (at < 0) continue;
    const [one, other] = [elements[at], longest.elements[at]].map(formatValue);
    return void report(
      "incompatible order",
      `element ${at + 1} is ${one} in one read, and ${other} in another`,
      transaction,
      longest.transaction,
    );
  }
  const order: Append[] = [];
  for (const [position, element] of longest.elements.entries()) {
    const append = appends.get(element);
    const refuse = (kind: AnomalyKind, text: string, witness?: number): undefined => {
      const { transaction } = reads.find(({ elements }) => elements.length > position) as Read;
      return void report(kind, `a read returned ${formatValue(element)}${text}`, transaction, witness);
    };
    if (append === undefined) return refuse("unexpected value", ", which was never appended");
    const { transaction, previous } = append;
    if (append.position !== undefined) return refuse("unexpected value", " twice", transaction);
    if (operations[transaction]?.outcome === "fail") return refuse("G1a", ", whose transaction failed (aborted read)", transaction);
    if (previous !== undefined && previous.position === undefined)
      return refuse("internal", ` ahead of ${formatValue(previous.element)}, which its transaction appended first`, transaction);
    append.position = position;
    order.push(append);
  }
  return order;
}

function checkRead(read: Read, { order = [] }: List, report: Report): void {
  const { transaction, elements } = read;
  let foreign = elements.length;
  for (let { own } = read; own !== undefined; own = own.previous)
    if (own.position !== --foreign) {
      read.foreign = elements.length;
      report("internal", "a read does not end with the elements that its transaction had appended", transaction);
      return;
    }
  read.foreign = foreign;
  const last = order[foreign - 1];
  if (last === undefined) return;
  const shown = formatValue(last.element);
  if (last.transaction === transaction) report("internal", `a read returned ${shown} before its transaction appended it`, transaction);
  else if (!last.isLast)
    report(
      "G1b",
      `a read ended with ${shown}, after which that transaction appended more (intermediate read)`,
      transaction,
      last.transaction,
    );
}

// Which keys exist and when they changed, in memory.
//
// Owns:  one KeyEntry a key, ordered by key; the list of changes that a compaction may drop.
// Not:   values (backend, value cache), revision counting (key space).
// I1. Every stored revision of the `key` table has exactly one pair in one entry's history, and the other way round.
// I2. `#superseded` lists, in the order it happened, each change that a later change of the same key replaced; `#deletions` each
//     deletion. Together they are all that compactions will ever drop, so a compaction costs what it drops, not what it keeps. What a
//     deferred deletion has written down comes to them at its end.
// Source: etcd server/storage/mvcc/index.go (treeIndex); the lists replace its full scan.
import { invariant } from "@lenj/base";
import { DropList } from "./drop-list.js";
import { createKeyEntry, findChange, isDeletionAt, type KeyEntry, subAt } from "./key-entry.js";
import { isInRange, type Key, type KeyRange } from "./key-range.js";
import { OrderedKeys } from "./ordered-keys.js";

/** A change that a compaction dropped from the index; its row is to be deleted from the backend. */
export interface DroppedChange {
  readonly main: number;
  readonly sub: number;
}

/** Of neighbouring keys: how many exist from revision `since` on. */
interface Tally {
  readonly existing: number;
  readonly since: number;
}

export class KeyIndex {
  readonly #entries: OrderedKeys<KeyEntry, Tally>;
  readonly #superseded = new DropList();
  readonly #deletions = new DropList();
  #deferred: (DeferredRange & { readonly superseded: DropList; readonly deletions: DropList }) | undefined;

  constructor(runLengthMax?: number) {
    this.#entries = new OrderedKeys(runLengthMax);
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: Key): KeyEntry | undefined {
    return this.#entries.get(key);
  }

  /** Adds a change at a revision newer than all others of the key; `isDeletion` requires that the key exists. */
  add(key: Key, main: number, sub: number, isDeletion: boolean): KeyEntry {
    const entry = createKeyEntry(key, main, isDeletion ? -1 - sub : sub);
    const known = this.#entries.add(entry);
    if (known !== entry) this.append(known, main, sub, isDeletion);
    else if (isDeletion) this.#deletions.push(main, entry, main);
    return known;
  }

  /** The same for a key that is there. */
  append(entry: KeyEntry, main: number, sub: number, isDeletion: boolean): void {
    const { history } = entry;
    const last = history.length - 2;
    this.#entries.onChanged(entry.key);
    const { superseded, deletions } =
      this.#deferred?.main === main && isDeletion ? this.#deferred : { superseded: this.#superseded, deletions: this.#deletions };
    if (!isDeletionAt(entry, last)) superseded.push(main, entry, history[last] as number);
    if (isDeletion) deletions.push(main, entry, main);
    const stored = isDeletion ? -1 - sub : sub;
    // Many keys change once more, when they are deleted, and a list that grows takes room for sixteen further numbers.
    if (last === 0) entry.history = [history[0] as number, history[1] as number, main, stored];
    else history.push(main, stored);
  }

  /** All keys of the range count as deleted at `main` from now on, whatever their histories say. Nothing may be dropped until the end. */
  beginDeferred(main: number, range: KeyRange): void {
    this.#deferred = { main, range, superseded: new DropList(), deletions: new DropList() };
  }

  endDeferred(): void {
    if (this.#deferred === undefined) return;
    const { main, superseded, deletions } = this.#deferred;
    this.#superseded.insert(main, superseded);
    this.#deletions.insert(main, deletions);
    this.#deferred = undefined;
  }

  /** Calls `visit` for each key of `range` that exists at `revision`, in order, with the position of its change; stops when told false. */
  visit(range: KeyRange, revision: number, visit: (entry: KeyEntry, position: number) => boolean): void {
    const deferred = this.#deferred !== undefined && revision >= this.#deferred.main ? this.#deferred : undefined;
    if (range.end === undefined) {
      const entry = this.#entries.get(range.start);
      if (entry !== undefined) visitIfAlive(entry, revision, deferred, visit);
      return;
    }
    if (range.end <= range.start) return;
    this.#entries.forRange(range.start, range.end, (entry) => visitIfAlive(entry, revision, deferred, visit));
  }

  /** Keys of `range` that exist at `revision`. Each page of a list asks so: neighbours that have not changed since are counted once. */
  count(range: KeyRange, revision: number): number {
    let count = 0;
    const countOne = (): boolean => {
      count += 1;
      return true;
    };
    const take = ({ existing, since }: Tally): boolean => {
      if (since <= revision) count += existing;
      return since <= revision;
    };
    if (this.#deferred !== undefined || range.end === undefined || range.end <= range.start) this.visit(range, revision, countOne);
    else
      this.#entries.forRange(range.start, range.end, (entry) => visitIfAlive(entry, revision, undefined, countOne), {
        summarize: tally,
        take,
      });
    return count;
  }

  /** The first keys of `range` that exist now, in order. */
  existing(range: KeyRange, limit: number): KeyEntry[] {
    const entries: KeyEntry[] = [];
    this.visit(range, Number.MAX_SAFE_INTEGER, (entry) => entries.push(entry) < limit);
    return entries;
  }

  /** Whether the key's deletion is deferred, and not written down yet. */
  isToBeDeleted(entry: KeyEntry): boolean {
    return this.#deferred !== undefined && entry.createRevision !== 0 && isDeferred(this.#deferred, entry, entry.history.length - 2);
  }

  /**
   * Drops up to `limit` changes that nothing at or above `compactRevision` can see, and calls `onDrop` for each. Returns false when none is
   * left. A deletion exactly at `compactRevision` stays, since a watch may start there.
   */
  dropSome(compactRevision: number, limit: number, onDrop: (change: DroppedChange) => void): boolean {
    let rest = limit;
    for (; rest > 0 && this.#superseded.firstAt <= compactRevision; rest -= 1) this.#drop(this.#superseded, onDrop);
    for (; rest > 0 && this.#deletions.firstAt < compactRevision; rest -= 1) this.#drop(this.#deletions, onDrop);
    return this.#superseded.firstAt <= compactRevision || this.#deletions.firstAt < compactRevision;
  }

  #drop(list: DropList, onDrop: (change: DroppedChange) => void): void {
    const { entry, main } = list.shift();
    const { history } = entry;
    let position = 0;
    while (history[position] !== main) {
      position += 2;
      invariant(position < history.length, () => `revision ${main} of a key is not in its history`);
    }
    onDrop({ main, sub: subAt(entry, position) });
    history.splice(position, 2);
    if (history.length === 0) this.#entries.delete(entry.key);
  }
}

function tally(entries: readonly KeyEntry[]): Tally {
  let [existing, since] = [0, 0];
  for (const entry of entries) {
    const newest = entry.history.length - 2;
    if (!isDeletionAt(entry, newest)) existing += 1;
    since = Math.max(since, entry.history[newest] as number);
  }
  return { existing, since };
}

interface DeferredRange {
  readonly main: number;
  readonly range: KeyRange;
}

/** What was there before the deletion goes with it; what came later stays. */
function isDeferred({ main, range }: DeferredRange, entry: KeyEntry, position: number): boolean {
  return (entry.history[position] as number) < main && isInRange(range, entry.key);
}

function visitIfAlive(
  entry: KeyEntry,
  revision: number,
  deferred: DeferredRange | undefined,
  visit: (entry: KeyEntry, position: number) => boolean,
): boolean {
  const position = findChange(entry, revision);
  if (position < 0 || isDeletionAt(entry, position)) return true;
  if (deferred !== undefined && isDeferred(deferred, entry, position)) return true;
  return visit(entry, position);
}

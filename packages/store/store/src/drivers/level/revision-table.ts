// The key table in LevelDB. The engine costs by the row, so small rows that are written together share one: a page.
//
// Owns:  which pages there are, the changes that are not on disk yet.
// Not:   when they are written, and with what else (backend).
// R1. A row alone stands under "k" and its revision. A page stands under "k", its last revision and a zero; under "p" and that revision
//     stands its first one. It keeps both when it loses rows.
// R2. What a group adds is newer than all that is stored. So nothing else stands between a page's first and last revision, and the order
//     of keys is that of revisions.
// R3. Pages are this member's affair: readers, hashes, backups and peers get rows.
import { countBefore, invariant } from "@lenj/base";
import { allocUninitialized, type Bytes, concatBytes } from "@lenj/base/bytes";
import { encodeRevision, type KeySpace, revisionBytes } from "@lenj/mvcc";
import type { LevelDatabase, Row, WriteOperation } from "./level-database.js";
import { dropped, RevisionGroup } from "./revision-group.js";
import {
  compareRevisions,
  endOfRecord,
  findRecord,
  keyOfRecord,
  type Revision,
  recordHeadBytes,
  revisionAt,
  rowOfRecord,
} from "./revision-records.js";

export const revisionPrefix = 0x6b;
export const pageListPrefix = 0x70;
/** One row is read with all of its page: two of the engine's blocks. */
const pageBytesMax = 8 * 1024;
/** A group's room is used again, unless it has grown further. */
const keptRoomBytesMax = 2 * 1024 * 1024;

interface Page {
  readonly first: Revision;
  readonly last: Revision;
}

/** Records that follow each other in a group: where the first and the last begin, and where they end. */
interface Run {
  readonly first: number;
  last: number;
  end: number;
}

export class RevisionTable {
  #pending = new RevisionGroup();
  #writing: RevisionGroup | undefined;
  #room: Bytes | undefined;
  /** Lists, watchers that catch up and compactions read neighbours one after the other. */
  #lastRead: { readonly page: Page; readonly records: Bytes | undefined } | undefined;

  private constructor(
    private readonly database: LevelDatabase,
    /** Ascending. */
    private pages: Page[],
  ) {}

  /** Throws DATA_DAMAGED. */
  static async open(database: LevelDatabase): Promise<RevisionTable> {
    const pages: Page[] = [];
    for await (const chunk of database.rows(Uint8Array.of(pageListPrefix), Uint8Array.of(pageListPrefix + 1)))
      for (const [key, value] of chunk) pages.push({ first: revisionAt(value, 0), last: revisionAt(key, 1) });
    return new RevisionTable(database, pages);
  }

  /** Takes changes. */
  get pending(): Pick<RevisionGroup, "put" | "drop" | "isEmpty"> {
    return this.#pending;
  }

  /** Throws DATA_DAMAGED. */
  get(key: Uint8Array): Uint8Array | undefined {
    const revision = revisionAt(key, 0);
    const group = this.#pending.placeOf(revision) === undefined ? this.#writing : this.#pending;
    const place = group?.placeOf(revision);
    if (group !== undefined && place !== undefined) return place === dropped ? undefined : copyOfRow(group.records, place);
    const page = this.#pageOf(revision);
    if (page === undefined) return this.database.get(rowKey(revision));
    const records = this.#read(page);
    const at = records && findRecord(records, revision);
    return records === undefined || at === undefined ? undefined : copyOfRow(records, at);
  }

  forgetPending(): void {
    this.#pending = new RevisionGroup();
  }

  /** What writes the changes so far; to be gone through once, and followed by {@link onWritten} before the next call. */
  beginWrite(): Iterable<WriteOperation> {
    this.#writing = this.#pending;
    this.#pending = new RevisionGroup(this.#room);
    this.#room = undefined;
    return this.#operations(this.#writing);
  }

  onWritten(): void {
    if (this.#writing !== undefined && this.#writing.records.length <= keptRoomBytesMax) this.#room = this.#writing.records;
    this.#writing = undefined;
    this.#lastRead = undefined;
  }

  *#operations(group: RevisionGroup): Generator<WriteOperation, void, undefined> {
    const runs: Run[] = [];
    const droppedAlone: Revision[] = [];
    const thinned = new Set<Page>();
    group.forEach((main, sub, place) => {
      if (place === dropped) {
        const page = this.#pageOf({ main, sub });
        if (page === undefined) droppedAlone.push({ main, sub });
        else thinned.add(page);
      } else addToRuns(runs, place, endOfRecord(group.records, place));
    });
    for (const revision of droppedAlone) yield { type: "del", key: rowKey(revision) };
    yield* this.#thin(thinned, group);
    for (const run of runs) yield* this.#add(group.records, run);
  }

  *#thin(pages: ReadonlySet<Page>, group: RevisionGroup): Generator<WriteOperation, void, undefined> {
    const emptied = new Set<Page>();
    for (const page of pages) {
      const records = this.#read(page);
      invariant(records !== undefined, () => `the page through revision ${page.last.main} is listed but not stored`);
      const kept: Bytes[] = [];
      for (let at = 0; at < records.length; at = endOfRecord(records, at))
        if (group.placeOf(revisionAt(records, at)) !== dropped) kept.push(records.subarray(at, endOfRecord(records, at)));
      if (kept.length > 0) yield { type: "put", key: pageKey(page), value: concatBytes(kept) };
      else {
        emptied.add(page);
        yield { type: "del", key: pageKey(page) };
        yield { type: "del", key: listKey(page) };
      }
    }
    if (emptied.size > 0) this.pages = this.pages.filter((page) => !emptied.has(page));
  }

  #add(records: Bytes, { first, last, end }: Run): WriteOperation[] {
    const page = { first: revisionAt(records, first), last: revisionAt(records, last) };
    const newest = this.pages.at(-1)?.last;
    invariant(
      newest === undefined || compareRevisions(newest, page.first) < 0,
      () => `revision ${page.first.main} follows ${newest?.main}`,
    );
    if (first === last) return [{ type: "put", key: rowKey(page.first), value: rowOfRecord(records, first) }];
    this.pages.push(page);
    return [
      { type: "put", key: pageKey(page), value: records.subarray(first, end) },
      { type: "put", key: listKey(page), value: keyOfRecord(records, first) },
    ];
  }

  #read(page: Page): Bytes | undefined {
    if (this.#lastRead?.page !== page) this.#lastRead = { page, records: this.database.get(pageKey(page)) };
    return this.#lastRead.records;
  }

  #pageOf(revision: Revision): Page | undefined {
    const page = this.pages[countBefore(this.pages, ({ last }) => compareRevisions(last, revision) < 0)];
    return page !== undefined && compareRevisions(page.first, revision) <= 0 ? page : undefined;
  }
}

export const isPageKey = (key: Uint8Array): boolean => key[0] === revisionPrefix && key.length === revisionBytes + 2;

/** Keys without prefix; views. */
export function rowsOfPage(records: Bytes): Row[] {
  const rows: Row[] = [];
  for (let at = 0; at < records.length; at = endOfRecord(records, at)) rows.push([keyOfRecord(records, at), rowOfRecord(records, at)]);
  return rows;
}

export function loadPage(records: Bytes, space: Pick<KeySpace, "loadFrom">): void {
  for (let at = 0; at < records.length;) {
    const { main, sub } = revisionAt(records, at);
    const end = endOfRecord(records, at);
    space.loadFrom(main, sub, records, at + recordHeadBytes, end);
    at = end;
  }
}

function addToRuns(runs: Run[], at: number, end: number): void {
  const run = runs[runs.length - 1];
  if (run?.end === at && end - run.first <= pageBytesMax) {
    run.last = at;
    run.end = end;
  } else runs.push({ first: at, last: at, end });
}

/** Who keeps it keeps no page with it. */
const copyOfRow = (records: Bytes, at: number): Uint8Array => new Uint8Array(rowOfRecord(records, at));

const rowKey = (revision: Revision): Bytes => storedKey(revisionPrefix, revision, 0);
const pageKey = ({ last }: Page): Bytes => storedKey(revisionPrefix, last, 1);
const listKey = ({ last }: Page): Bytes => storedKey(pageListPrefix, last, 0);

function storedKey(prefix: number, { main, sub }: Revision, zeros: 0 | 1): Bytes {
  const key = allocUninitialized(1 + revisionBytes + zeros);
  key[0] = prefix;
  key[key.length - 1] = 0;
  key.set(encodeRevision(main, sub), 1);
  return key;
}

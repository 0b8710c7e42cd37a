// Changes of the key table that go to disk together. Its rows stand in one buffer: a hundred thousand are no work for the garbage collector.

import { allocBytes, allocUnpooled, type Bytes } from "@lenj/base/bytes";
import { type Revision, recordHeadBytes, revisionAt, writeRecord } from "./revision-records.js";

/** In the place of where a record begins. */
export const dropped = -1;

export class RevisionGroup {
  /** By main revision and sub-revision. */
  readonly #places = new Map<number, (number | undefined)[]>();
  #length = 0;

  /** `records`: room that it may write to; replaced when it is too small. */
  constructor(public records: Bytes = allocBytes(0)) {}

  get isEmpty(): boolean {
    return this.#places.size === 0;
  }

  put(key: Uint8Array, row: Uint8Array): void {
    const needed = this.#length + recordHeadBytes + row.length;
    if (needed > this.records.length) {
      const larger = allocUnpooled(2 * needed);
      larger.set(this.records.subarray(0, this.#length));
      this.records = larger;
    }
    this.#note(revisionAt(key, 0), this.#length);
    this.#length = writeRecord(this.records, this.#length, key, row);
  }

  drop(key: Uint8Array): void {
    this.#note(revisionAt(key, 0), dropped);
  }

  /** Where its record begins, or `dropped`; undefined when it is not changed here. */
  placeOf({ main, sub }: Revision): number | undefined {
    return this.#places.get(main)?.[sub];
  }

  /** In the order of revisions. */
  forEach(visit: (main: number, sub: number, place: number) => void): void {
    for (const main of [...this.#places.keys()].sort((one, other) => one - other)) {
      const places = this.#places.get(main) ?? [];
      for (let sub = 0; sub < places.length; sub += 1) {
        const place = places[sub];
        if (place !== undefined) visit(main, sub, place);
      }
    }
  }

  #note({ main, sub }: Revision, place: number): void {
    let places = this.#places.get(main);
    if (places === undefined) {
      // Most have one change, and an empty list would grow to room for seventeen.
      places = [undefined];
      this.#places.set(main, places);
    }
    places[sub] = place;
  }
}

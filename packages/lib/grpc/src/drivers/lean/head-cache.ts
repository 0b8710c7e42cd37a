// What header blocks mean, looked up by their bytes.
//
// A client's requests repeat byte for byte once its dynamic table is warm, so decoding is mostly this lookup.
// H1. An entry is valid only for the generation of the decoder's dynamic table in which it was made.
import { type HeaderList, HeaderReader, type HeadFault } from "./header-list.js";
import { HpackDecoder } from "./hpack/decoder.js";
import { headCacheBlockBytesMax, headCacheEntriesMax, headerTableBytes } from "./limits.js";

export class HeadCache<Head> {
  readonly #decoder = new HpackDecoder(headerTableBytes);
  readonly #reader = new HeaderReader();
  readonly #heads = new Map<string, Head>();
  #generation = 0;

  /** @param resolve makes of a well-formed list what the driver wants to know of it. */
  constructor(private readonly resolve: (list: HeaderList) => Head) {}

  /** Throws HpackError. */
  request(bytes: Buffer, start: number, end: number): Head | HeadFault {
    const isShort = end - start <= headCacheBlockBytesMax;
    const key = isShort ? bytes.toString("latin1", start, end) : "";
    if (isShort) {
      const known = this.#heads.get(key);
      if (known !== undefined) return known;
    }
    const before = this.#decoder.generation;
    this.#decode(bytes, start, end);
    const list = this.#reader.request();
    if (typeof list === "string") return list;
    const resolved = this.resolve(list);
    if (isShort && this.#decoder.generation === before) {
      if (this.#heads.size >= headCacheEntriesMax) this.#heads.clear();
      this.#heads.set(key, resolved);
    }
    return resolved;
  }

  trailers(bytes: Buffer, start: number, end: number): HeadFault | undefined {
    this.#decode(bytes, start, end);
    return this.#reader.trailers();
  }

  #decode(bytes: Buffer, start: number, end: number): void {
    this.#reader.reset();
    this.#decoder.decode(bytes, start, end, this.#reader.onField);
    if (this.#decoder.generation === this.#generation) return;
    this.#generation = this.#decoder.generation;
    this.#heads.clear();
  }
}

// How much memory the encodings of cached objects may take.
//
// Owns:  the count of their bytes, and which of them go when there are too many. The bytes lie with their objects (cached-object.ts).
// K1. Those that were made long ago go first, half of all at a time; who asks again makes them anew.
// K2. An object that nobody has any more takes its encodings with it.
// K3. Small ones lie together in slabs: each on its own costs the collector as much as a large one. They go together, too (K1).
import { allocBytes, allocUnpooled, type Bytes, encodeUTF8, utf8Length, writeUTF8 } from "@lenj/base/bytes";

/** Bytes of encodings kept at most, of all objects together. */
export const keptEncodingsBytesMax = 256 * 1024 * 1024;

/** An encoding is kept for one to two times this. */
export const keptEncodingsAgeMs = 90_000;

const slabBytes = 256 * 1_024;
/** Larger ones lie by themselves. */
const packedBytesMax = 32 * 1_024;

/** By form: "json/v1/". */
export type Encodings = Map<string, Uint8Array>;

export class KeptEncodings {
  readonly #bytesMax: number;
  #older: WeakRef<Encodings>[] = [];
  #newer: WeakRef<Encodings>[] = [];
  #newerBytes = 0;
  #slab = allocBytes(0);

  constructor(bytesMax = keptEncodingsBytesMax) {
    this.#bytesMax = bytesMax;
  }

  /** Returns the bytes where they lie from now on; those of a text are its UTF-8. */
  add(encodings: Encodings, form: string, made: Uint8Array | string): Uint8Array {
    if (encodings.size === 0) this.#newer.push(new WeakRef(encodings));
    const kept = typeof made === "string" ? this.#packText(made) : made.length > packedBytesMax ? made : this.#pack(made);
    encodings.set(form, kept);
    this.#newerBytes += kept.length;
    if (this.#newerBytes >= this.#bytesMax / 2) this.forgetOlder();
    return kept;
  }

  #pack(bytes: Uint8Array): Bytes {
    const place = this.#reserve(bytes.length);
    place.set(bytes);
    return place;
  }

  #packText(text: string): Bytes {
    const length = utf8Length(text);
    if (length > packedBytesMax) return encodeUTF8(text);
    const place = this.#reserve(length);
    writeUTF8(place, text, 0);
    return place;
  }

  #reserve(length: number): Bytes {
    if (this.#slab.length < length) this.#slab = allocUnpooled(slabBytes);
    const place = this.#slab.subarray(0, length);
    this.#slab = this.#slab.subarray(length);
    return place;
  }

  /** To be called every `keptEncodingsAgeMs`, too. One encoding that stays keeps its whole slab. */
  forgetOlder(): void {
    for (const old of this.#older) old.deref()?.clear();
    this.#older = this.#newer;
    this.#newer = [];
    this.#newerBytes = 0;
  }
}

/** Of this process. */
export const keptEncodings = new KeptEncodings();

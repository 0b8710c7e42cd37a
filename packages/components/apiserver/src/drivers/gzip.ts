// Both directions take and return pieces: joining many megabytes would block the event loop.
import type { Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { slicesOf } from "./http/slices.js";

/** Each chunk of output costs a round trip to the thread pool. */
const chunkSize = 128 * 1024;

async function transform(pieces: readonly Uint8Array[], stream: Transform): Promise<Uint8Array[]> {
  const [output] = await Promise.all([stream.toArray() as Promise<Uint8Array[]>, pipeline(slicesOf(pieces), stream)]);
  return output;
}

export const compress = (pieces: readonly Uint8Array[], options?: { readonly level: number }): Promise<Uint8Array[]> =>
  transform(pieces, createGzip({ chunkSize, ...options }));
export const decompress = (pieces: readonly Uint8Array[]): Promise<Uint8Array[]> => transform(pieces, createGunzip({ chunkSize }));

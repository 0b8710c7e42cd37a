import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";

export const compress: (bytes: Uint8Array, options?: { readonly level: number }) => Promise<Uint8Array> = promisify(gzip);
export const decompress: (bytes: Uint8Array) => Promise<Uint8Array> = promisify(gunzip);

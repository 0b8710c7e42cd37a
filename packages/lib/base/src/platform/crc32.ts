// Separate from hash.ts, so that only the store loads zlib for it.
export { crc32 } from "node:zlib";

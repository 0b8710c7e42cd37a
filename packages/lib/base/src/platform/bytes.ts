// Byte arrays and their text encodings on Node.js. bytes.web.ts gives the same results in browsers.
import { Buffer, isUtf8 } from "node:buffer";

export * from "./integers.js";
export * from "./lossless-text.js";

/** A Buffer on Node.js and a plain Uint8Array in browsers, so portable code calls none of Buffer's own methods. */
export type Bytes = Buffer;

export const allocBytes = (length: number): Bytes => Buffer.alloc(length);
/** The caller overwrites every byte. */
export const allocUninitialized = (length: number): Bytes => Buffer.allocUnsafe(length);
/** Like allocUninitialized, for long-lived bytes: they retain no shared pool. */
export const allocUnpooled = (length: number): Bytes => Buffer.allocUnsafeSlow(length);

/** Shares the memory of `bytes`. */
export const asBytes = (bytes: Uint8Array): Bytes =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
export const copyBytes = (bytes: Uint8Array | readonly number[]): Bytes => Buffer.from(bytes);
export const concatBytes = (parts: readonly Uint8Array[]): Bytes => Buffer.concat(parts);
export const compareBytes = (a: Uint8Array, b: Uint8Array): number => Buffer.compare(a, b);
export const equalBytes = (a: Uint8Array, b: Uint8Array): boolean => a.length === b.length && Buffer.compare(a, b) === 0;

export const encodeUTF8 = (text: string): Bytes => Buffer.from(text);
/** Keeps a byte order mark, and replaces invalid sequences with U+FFFD. */
export const decodeUTF8 = (bytes: Uint8Array, start?: number, end?: number): string => asBytes(bytes).toString("utf8", start, end);
export const utf8Length = (text: string): number => Buffer.byteLength(text);
/** Returns the number of bytes written. */
export const writeUTF8 = (into: Bytes, text: string, at: number): number => into.write(text, at);
export const isUTF8 = (bytes: Uint8Array): boolean => isUtf8(bytes);

export const encodeLatin1 = (text: string): Bytes => Buffer.from(text, "latin1");
export const decodeLatin1 = (bytes: Uint8Array, start?: number, end?: number): string => asBytes(bytes).toString("latin1", start, end);

const bytesOf = (data: Uint8Array | string): Bytes => (typeof data === "string" ? encodeUTF8(data) : asBytes(data));

export const encodeHex = (bytes: Uint8Array): string => asBytes(bytes).toString("hex");
export const encodeBase64 = (data: Uint8Array | string): string => bytesOf(data).toString("base64");
export const encodeBase64URL = (data: Uint8Array | string): string => bytesOf(data).toString("base64url");
/** Accepts both alphabets, skips other ASCII characters, and stops at the padding. */
export const decodeBase64 = (text: string): Bytes => Buffer.from(text, "base64");

// The functions of bytes.ts, for browsers.
export * from "./integers.js";
export * from "./lossless-text.js";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** Engines limit the number of arguments of a call. */
const argumentsMax = 8_192;
/** Up to this length, a loop is faster than a call of TextEncoder. */
const shortTextMax = 64;
const nonASCII = /[\u0080-\uffff]/;

export const allocBytes = (length: number): Uint8Array => new Uint8Array(length);
export const allocUninitialized = allocBytes;
export const allocUnpooled = allocBytes;

export const asBytes = (bytes: Uint8Array): Uint8Array => bytes;
export const copyBytes = (bytes: Uint8Array | readonly number[]): Uint8Array => new Uint8Array(bytes);

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = a === b ? 0 : Math.min(a.length, b.length);
  for (let at = 0; at < shared; at++) if (a[at] !== b[at]) return Math.sign((a[at] as number) - (b[at] as number));
  return Math.sign(a.length - b.length);
}

export const equalBytes = (a: Uint8Array, b: Uint8Array): boolean => a.length === b.length && compareBytes(a, b) === 0;

export const encodeUTF8 = (text: string): Uint8Array =>
  text.length <= shortTextMax && !nonASCII.test(text) ? encodeLatin1(text) : encoder.encode(text);
export const decodeUTF8 = (bytes: Uint8Array, start?: number, end?: number): string => decoder.decode(bytes.subarray(start, end));
export const utf8Length = (text: string): number => (nonASCII.test(text) ? encoder.encode(text).length : text.length);
export const writeUTF8 = (into: Uint8Array, text: string, at: number): number => encoder.encodeInto(text, into.subarray(at)).written;
export const isUTF8 = (bytes: Uint8Array): boolean => equalBytes(encodeUTF8(decodeUTF8(bytes)), bytes);

export function encodeLatin1(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

/** TextDecoder cannot do this: its "latin1" is windows-1252. */
export function decodeLatin1(bytes: Uint8Array, start = 0, end: number = bytes.length): string {
  let text = "";
  for (let at = start; at < end; at += argumentsMax)
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, Math.min(end, at + argumentsMax))) as string;
  return text;
}

export const encodeHex = (bytes: Uint8Array): string => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
export const encodeBase64 = (data: Uint8Array | string): string => btoa(decodeLatin1(typeof data === "string" ? encodeUTF8(data) : data));
export const encodeBase64URL = (data: Uint8Array | string): string =>
  encodeBase64(data).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");

export function decodeBase64(text: string): Uint8Array {
  const digits = text
    .replace(/=.*|[^\w+/-]/gs, "")
    .replaceAll("-", "+")
    .replaceAll("_", "/");
  return encodeLatin1(atob(digits.length % 4 === 1 ? digits.slice(0, -1) : digits));
}

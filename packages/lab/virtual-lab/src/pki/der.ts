// ASN.1 in DER and PEM, as far as keys and certificates need it. Source: ITU-T X.690, RFC 7468.
import { concatBytes, decodeBase64, encodeBase64, encodeHex } from "@lenj/base/bytes";

export interface Element {
  readonly tag: number;
  readonly body: Uint8Array;
  /** With its tag and length. */
  readonly raw: Uint8Array;
}

export const fromHex = (hex: string): Uint8Array => Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
export const toBigInt = (bytes: Uint8Array): bigint => BigInt(`0x0${encodeHex(bytes)}`);

export function toBytes(value: bigint | number, length = 0): Uint8Array {
  const hex = value.toString(16);
  return fromHex(hex.padStart(Math.max(2 * length, hex.length + (hex.length % 2)), "0"));
}

export function encode(tag: number, ...parts: Uint8Array[]): Uint8Array {
  const body = concatBytes(parts);
  const length = toBytes(body.length);
  return concatBytes([Uint8Array.of(tag, ...(body.length < 128 ? [] : [128 + length.length])), length, body]);
}

export const sequence = (...parts: Uint8Array[]): Uint8Array => encode(0x30, ...parts);
/** `hex` is the encoded form of the identifier. */
export const objectID = (hex: string): Uint8Array => encode(6, fromHex(hex));
export const bitString = (bytes: Uint8Array): Uint8Array => encode(3, Uint8Array.of(0), bytes);
/** Not negative. */
export const integer = (value: bigint): Uint8Array => encode(2, toBytes(value, (value.toString(2).length >> 3) + 1));

/** The elements that follow each other in `bytes`. */
export function decode(bytes: Uint8Array): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const [tag = 0, first = 0] = bytes.subarray(at);
    const start = at + 2 + Math.max(0, first - 128);
    const end = start + (first < 128 ? first : Number(toBigInt(bytes.subarray(at + 2, start))));
    if (end > bytes.length) throw new Error("asn1: data truncated");
    elements.push({ tag, body: bytes.subarray(start, end), raw: bytes.subarray(at, end) });
    at = end;
  }
  return elements;
}

/** Each index selects an element within the previous one. */
export function select(bytes: Uint8Array, index: number, ...deeper: number[]): Element {
  const element = decode(bytes).at(index);
  if (element === undefined) throw new Error("asn1: an element is missing");
  const [next, ...rest] = deeper;
  return next === undefined ? element : select(element.body, next, ...rest);
}

export const formatPEM = (label: string, bytes: Uint8Array): string =>
  `-----BEGIN ${label}-----\n${encodeBase64(bytes).replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`;

export function parsePEM(label: string, text: string): Uint8Array {
  const [, base64] = new RegExp(`-----BEGIN ${label}-----([^-]+)-----END`).exec(text) ?? [];
  if (base64 === undefined) throw new Error(`PEM block type must be ${label}`);
  return decodeBase64(base64.replace(/\s/g, ""));
}

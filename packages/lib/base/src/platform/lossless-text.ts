// Text that can hold any bytes, as a Go string can. A byte that is not part of valid UTF-8 becomes the lone surrogate U+DC00 + byte,
// which valid UTF-8 never yields. Source: PEP 383.

const escapeBase = 0xdc00;
/** One valid UTF-8 sequence of several bytes, or else one byte above ASCII. Source: RFC 3629, section 4. */
const sequenceOrByte =
  /[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}|[\x80-\xff]/g;
const escapedByte = /([\udc80-\udcff])/u;

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function decodeLossless(bytes: Uint8Array): string {
  const text = decoder.decode(bytes);
  if (!text.includes("\ufffd")) return text;
  return Array.from(bytes, (byte) => String.fromCharCode(byte))
    .join("")
    .replace(sequenceOrByte, (found, at: number) =>
      found.length === 1 ? String.fromCharCode(escapeBase + found.charCodeAt(0)) : decoder.decode(bytes.subarray(at, at + found.length)),
    );
}

export function encodeLossless(text: string): Uint8Array {
  const parts = text.split(escapedByte);
  if (parts.length === 1) return encoder.encode(text);
  return Uint8Array.from(parts.flatMap((part, at) => (at % 2 === 0 ? [...encoder.encode(part)] : part.charCodeAt(0) - escapeBase)));
}

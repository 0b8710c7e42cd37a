// Text files as people save them: the byte-order mark decides the encoding, and what is no text is refused instead of replaced.
// Source: the reader of go-yaml v2 (readerc.go), whose words the errors are.

import { dataViewOf, decodeUTF8, isUTF8 } from "@lenj/base/bytes";
import { YAMLError } from "./yaml-error.js";

/**
 * UTF-8, or UTF-16 where a byte-order mark says so; the mark itself is no part of the result. Throws YAMLError for bytes that the encoding
 * does not have and for control characters (so for UTF-32, too).
 */
export function decodeText(bytes: Uint8Array): string {
  const text = decodeMarked(bytes);
  const control = forbidden.exec(text);
  if (control !== null) throw new YAMLError("control characters are not allowed", lineAt(text, control.index));
  return text;
}

const forbidden = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u0084\u0086-\u009f\ufffe\uffff]/;

/** Lines count from 1. */
export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf("\n"); at >= 0 && at < offset; at = text.indexOf("\n", at + 1)) line++;
  return line;
}

function decodeMarked(bytes: Uint8Array): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return decodeUTF16(bytes.subarray(2), true);
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return decodeUTF16(bytes.subarray(2), false);
  const body = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
  if (!isUTF8(body)) throw utf8Error(body);
  return decodeUTF8(body);
}

function decodeUTF16(bytes: Uint8Array, isLittleEndian: boolean): string {
  if (bytes.length % 2 === 1) throw new YAMLError("incomplete UTF-16 character");
  const view = dataViewOf(bytes);
  let text = "";
  for (let at = 0; at < bytes.length; at += 2) text += String.fromCharCode(view.getUint16(at, isLittleEndian));
  const alone = /[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/.exec(text);
  if (alone === null) return text;
  const isLow = alone[0] >= "\udc00";
  const isCut = alone.index === text.length - 1;
  const problem = isLow ? "unexpected low surrogate area" : isCut ? "incomplete UTF-16 surrogate pair" : "expected low surrogate area";
  throw new YAMLError(problem, lineAt(text, alone.index));
}

/** Says what is wrong at the first byte that is no UTF-8: mostly text in an older code page. */
function utf8Error(bytes: Uint8Array): YAMLError {
  let line = 1;
  for (let i = 0; i < bytes.length;) {
    const lead = bytes[i] as number;
    if (lead === 0x0a) line++;
    const width = lead < 0x80 ? 1 : (lead & 0xe0) === 0xc0 ? 2 : (lead & 0xf0) === 0xe0 ? 3 : (lead & 0xf8) === 0xf0 ? 4 : 0;
    if (width === 0) return new YAMLError("invalid leading UTF-8 octet", line);
    if (i + width > bytes.length) return new YAMLError("incomplete UTF-8 octet sequence", line);
    for (let k = 1; k < width; k++) {
      if (((bytes[i + k] as number) & 0xc0) !== 0x80) return new YAMLError("invalid trailing UTF-8 octet", line);
    }
    if (!isUTF8(bytes.subarray(i, i + width))) return new YAMLError("invalid length of a UTF-8 sequence", line);
    i += width;
  }
  return new YAMLError("invalid Unicode character", line);
}

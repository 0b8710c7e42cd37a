// Fields to header blocks, without a dynamic table: every field is a literal that nobody indexes, or an entry of the static table.
// So a block is a constant, whichever connection it goes to.
import { staticTable } from "./static-table.js";

/** First in a connection's first block when the other side has made its table smaller (RFC 7541, section 4.2): we use none. */
export const noTableUpdate = Buffer.from([0x20]);

/** Positions in the static table, of the first entry with a name, and of whole fields. */
const namedAt = new Map<string, number>();
const wholeAt = new Map<string, number>();
for (const [position, [name, value]] of staticTable.entries()) {
  if (!namedAt.has(name)) namedAt.set(name, position + 1);
  wholeAt.set(`${name}\0${value}`, position + 1);
}

/** A block is made as a text of bytes: that is quicker than many small buffers. */
export function encodeFields(fields: readonly (readonly [name: string, value: string])[]): Buffer {
  let block = "";
  for (const [name, value] of fields) block += encodeField(name, value);
  return Buffer.from(block, "latin1");
}

function encodeField(name: string, value: string): string {
  const whole = wholeAt.get(`${name}\0${value}`);
  if (whole !== undefined) return integerText(whole, 7, 0x80);
  const named = namedAt.get(name);
  return (named === undefined ? `\0${stringText(name)}` : integerText(named, 4, 0)) + stringText(value);
}

const stringText = (text: string): string => integerText(text.length, 7, 0) + text;

export function encodeInteger(value: number, prefixBits: number, pattern: number): Buffer {
  return Buffer.from(integerText(value, prefixBits, pattern), "latin1");
}

/** RFC 7541, section 5.1. */
function integerText(value: number, prefixBits: number, pattern: number): string {
  const mask = (1 << prefixBits) - 1;
  if (value < mask) return String.fromCharCode(pattern | value);
  let text = String.fromCharCode(pattern | mask);
  let rest = value - mask;
  for (; rest >= 128; rest = Math.floor(rest / 128)) text += String.fromCharCode((rest % 128) + 128);
  return text + String.fromCharCode(rest);
}

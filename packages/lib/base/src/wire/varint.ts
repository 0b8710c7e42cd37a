// Writes varints and field headers directly into a buffer whose size the caller has computed.

/** The encoded size of an integer from 0 to 2^53. */
export function sizeOfVarint(value: number): number {
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size += 1;
  return size;
}

/** Returns the offset after it. */
export function writeVarint(bytes: Uint8Array, offset: number, value: number): number {
  let position = offset;
  let rest = value;
  // Bit operations reach 2^31 only; above it, divide.
  while (rest >= 0x8000_0000) {
    bytes[position++] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
  }
  while (rest >= 0x80) {
    bytes[position++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  bytes[position++] = rest;
  return position;
}

/** Writes a one-byte tag and a varint: the field's value or its length. Returns the offset after it. */
export function writeField(bytes: Uint8Array, at: number, field: number, value: number): number {
  bytes[at] = field;
  return writeVarint(bytes, at + 1, value);
}

/** Like writeField, but omits 0. */
export function writeNumber(bytes: Uint8Array, at: number, field: number, value: number): number {
  return value === 0 ? at : writeField(bytes, at, field, value);
}

/** The size of a length-delimited field, including its tag and length. */
export const sizeOfField = (length: number): number => 1 + sizeOfVarint(length) + length;
/** The size of what writeNumber writes. */
export const sizeOfNumber = (value: number): number => (value === 0 ? 0 : 1 + sizeOfVarint(value));

// Unsigned big-endian integers in byte arrays. These functions allocate no DataView, and throw RangeError outside the array.

/** For other formats, outside hot paths. */
export const dataViewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

function checkBounds(bytes: Uint8Array, at: number, size: number): void {
  if (at < 0 || at + size > bytes.length) throw new RangeError(`${size} bytes at offset ${at} are outside an array of ${bytes.length}`);
}

export function readUint32(bytes: Uint8Array, at = 0): number {
  checkBounds(bytes, at, 4);
  return (
    (((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)) >>> 0
  );
}

export function writeUint32(bytes: Uint8Array, value: number, at = 0): void {
  checkBounds(bytes, at, 4);
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function readUint48(bytes: Uint8Array, at = 0): number {
  return (readUint32(bytes, at) >>> 16) * 0x1_0000_0000 + readUint32(bytes, at + 2);
}

export function writeUint48(bytes: Uint8Array, value: number, at = 0): void {
  writeUint32(bytes, Math.floor(value / 0x1_0000), at);
  writeUint32(bytes, value >>> 0, at + 2);
}

export function readBigUint64(bytes: Uint8Array, at = 0): bigint {
  return (BigInt(readUint32(bytes, at)) << 32n) | BigInt(readUint32(bytes, at + 4));
}

export function writeBigUint64(bytes: Uint8Array, value: bigint, at = 0): void {
  writeUint32(bytes, Number(value >> 32n), at);
  writeUint32(bytes, Number(value & 0xffff_ffffn), at + 4);
}

// The Protocol Buffers wire format, for messages that have no generated codec.
//
// Use protobufjs' Reader and Writer. The functions of varint.ts are for hot paths that fill a buffer of a computed size.
import protobuf from "protobufjs/minimal.js";

export { sizeOfField, sizeOfNumber, sizeOfVarint, writeField, writeNumber, writeVarint } from "./varint.js";

export const { Reader, Writer } = protobuf;
export type Reader = protobuf.Reader;
export type Writer = protobuf.Writer;

export const wireType = { varint: 0, fixed64: 1, bytes: 2, fixed32: 5 } as const;

/** The key that precedes a field's value. */
export const tag = (field: number, type: number): number => field * 8 + type;

/** The writer's bytes. Writer.create() writes to a Buffer on Node.js. */
export const finish = (writer: Writer): Buffer => writer.finish() as Buffer;

/** Writes a 64-bit varint; a negative value takes ten bytes. protobufjs itself takes no bigint. */
export function writeBigint(writer: Writer, value: bigint): Writer {
  const low = Number(BigInt.asIntN(32, value));
  const high = Number(BigInt.asIntN(32, value >> 32n));
  return writer.uint64({ low, high, unsigned: true });
}

/** Reads an unsigned 64-bit varint exactly. Throws RangeError if it is truncated or too long. */
export function readBigint(reader: Reader): bigint {
  let value = 0n;
  for (let shift = 0n; shift < 70n && reader.pos < reader.len; shift += 7n) {
    const byte = reader.buf[reader.pos++] as number;
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) return BigInt.asUintN(64, value);
  }
  throw new RangeError("invalid varint encoding");
}

/** Reads an unsigned varint without allocating a Long. Throws RangeError if it is truncated or above 2^53. */
export function readNumber(reader: Reader): number {
  let value = 0;
  for (let scale = 1; reader.pos < reader.len; scale *= 0x80) {
    const byte = reader.buf[reader.pos++] as number;
    value += (byte & 0x7f) * scale;
    if (byte >= 0x80) continue;
    if (value <= Number.MAX_SAFE_INTEGER) return value;
    throw new RangeError("a number is larger than Number.MAX_SAFE_INTEGER");
  }
  throw new RangeError("invalid varint encoding");
}

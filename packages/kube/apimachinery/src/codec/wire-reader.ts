// protobufjs' Reader, extended with nested ranges and exact 64-bit integers. Every length is checked against the input.

import { type Bytes, decodeUTF8 } from "@lenj/base/bytes";
import { Reader, readBigint, readNumber } from "@lenj/base/wire";
import { SchemaError } from "../schema/errors.js";

/** Use through `readWire`, which translates the errors. */
export class WireReader extends Reader {
  declare buf: Bytes;

  get done(): boolean {
    return this.pos >= this.len;
  }

  /** A tag or a length, with upstream's error for one that exceeds 32 bits. */
  override size(): number {
    const fifth = this.pos + 4;
    const value = this.uint32();
    if (this.pos > fifth && (this.buf[fifth] as number) > 0x0f) throw malformed("proto: integer overflow");
    return value;
  }

  /** Narrows the reader to the next length-delimited value. Returns the outer end, for `leave`. */
  enter(): number {
    const outer = this.len;
    const length = this.size();
    if (this.pos + length > outer) throw malformed("unexpected EOF");
    this.len = this.pos + length;
    return outer;
  }

  leave(outer: number): void {
    this.pos = this.len;
    this.len = outer;
  }

  /** A signed 64-bit integer: a bigint only if a double cannot hold it. */
  exactInt64(): number | bigint {
    // Seven bytes hold 49 bits, which a double holds exactly.
    for (let i = 0; i < 7; i++) if ((this.buf[this.pos + i] as number) < 0x80) return readNumber(this);
    const value = this.bigint();
    return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  }

  /** A signed 64-bit integer. Beyond 2^53 it loses low digits, as JSON numbers do. */
  number(): number {
    return Number(this.exactInt64());
  }

  bigint(): bigint {
    return BigInt.asIntN(64, readBigint(this));
  }

  /** Unlike protobufjs' string() on a Buffer, this rejects a truncated string. */
  text(): string {
    const length = this.size();
    const { buf, pos: start } = this;
    const end = this.skip(length).pos;
    // For short ASCII strings, a loop is faster than the call into native code.
    if (length <= 16) {
      let text = "";
      let i = start;
      for (; i < end; i++) {
        const byte = buf[i] as number;
        if (byte >= 0x80) break;
        text += String.fromCharCode(byte);
      }
      if (i === end) return text;
    }
    return decodeUTF8(buf, start, end);
  }

  /** A view of the bytes, not a copy. */
  payload(): Bytes {
    const length = this.size();
    return this.buf.subarray(this.pos, this.skip(length).pos);
  }

  skipField(wireType: number): void {
    if (wireType === 0) this.bigint();
    else if (wireType === 2) this.skip(this.size());
    else if (wireType === 1 || wireType === 5) this.skipType(wireType);
    else throw malformed(`proto: illegal wireType ${wireType}`);
  }
}

/** Throws SchemaError MALFORMED_PROTOBUF if `read` runs past the end of the input. */
export function readWire<T>(bytes: Bytes, read: (reader: WireReader) => T): T {
  try {
    return read(new WireReader(bytes));
  } catch (error) {
    const isTruncated = error instanceof Error && /^(index out of range|invalid varint)/.test(error.message);
    throw isTruncated ? malformed("unexpected EOF") : error;
  }
}

export function malformed(message: string): SchemaError {
  return new SchemaError("MALFORMED_PROTOBUF", message);
}

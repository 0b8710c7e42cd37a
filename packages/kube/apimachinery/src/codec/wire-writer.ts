// Protobuf writing from the end to the start: the length of a nested message is known when its tag is written, so one pass is
// enough. Fields are therefore written in falling order of number and come out rising, as upstream's encoder has them.
import { allocUnpooled, type Bytes, copyBytes, dataViewOf, decodeBase64, utf8Length, writeUTF8 } from "@lenj/base/bytes";

const initialBytes = 16 * 1024;
/** A writer that served a huge object gives its memory back. */
const retainedBytesMax = 1024 * 1024;

export class WireWriter {
  #buffer: Bytes = allocUnpooled(initialBytes);
  #start = this.#buffer.length;

  /** Bytes written so far. Differences of it are lengths of nested messages. */
  get length(): number {
    return this.#buffer.length - this.#start;
  }

  /** A copy of what was written; the writer is empty afterwards. */
  finish(): Bytes {
    const bytes = copyBytes(this.#buffer.subarray(this.#start));
    this.reset();
    return bytes;
  }

  reset(): void {
    if (this.#buffer.length > retainedBytesMax) this.#buffer = allocUnpooled(initialBytes);
    this.#start = this.#buffer.length;
  }

  tag(number: number, wireType: 0 | 1 | 2): void {
    this.varint(number * 8 + wireType);
  }

  /** `value` is a whole number of at most 2^53. */
  varint(value: number): void {
    if (value < 0x80) {
      this.#reserve(1);
      this.#buffer[--this.#start] = value;
      return;
    }
    let size = 1;
    for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) size++;
    this.#reserve(size);
    let at = (this.#start -= size);
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.#buffer[at++] = (rest % 0x80) | 0x80;
    this.#buffer[at] = rest;
  }

  /** Negative numbers take ten bytes, as protobuf has it. */
  int64(value: number | bigint): void {
    if (typeof value === "number" && value >= 0 && value <= Number.MAX_SAFE_INTEGER) {
      this.varint(value);
      return;
    }
    this.bigint(BigInt.asUintN(64, BigInt(value)));
  }

  /** An unsigned 64-bit value. */
  bigint(value: bigint): void {
    const bytes: number[] = [];
    let rest = value;
    for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
    bytes.push(Number(rest));
    this.raw(Uint8Array.from(bytes));
  }

  double(value: number): void {
    this.#reserve(8);
    this.#start -= 8;
    dataViewOf(this.#buffer).setFloat64(this.#start, value, true);
  }

  /** UTF-8 text without tag and length. */
  text(value: string): void {
    const size = value.length;
    // Short ASCII, which most of the API is, costs less by hand than by a call into native code.
    if (size <= 24) {
      this.#reserve(size);
      const at = this.#start - size;
      let i = 0;
      for (; i < size; i++) {
        const code = value.charCodeAt(i);
        if (code >= 0x80) break;
        this.#buffer[at + i] = code;
      }
      if (i === size) {
        this.#start = at;
        return;
      }
    }
    const bytes = utf8Length(value);
    this.#reserve(bytes);
    this.#start -= bytes;
    writeUTF8(this.#buffer, value, this.#start);
  }

  base64(value: string): void {
    this.raw(decodeBase64(value));
  }

  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#start -= bytes.length;
    this.#buffer.set(bytes, this.#start);
  }

  /** A part of `bytes`; short ones cost less by hand than by a call into native code. */
  copy(bytes: Bytes, start: number, end: number): void {
    const size = end - start;
    if (size === 0) return;
    this.#reserve(size);
    this.#start -= size;
    if (size > 48) this.#buffer.set(new Uint8Array(bytes.buffer, bytes.byteOffset + start, size), this.#start);
    else for (let i = 0; i < size; i++) this.#buffer[this.#start + i] = bytes[start + i] as number;
  }

  /** Length and tag of what was written since `before`. */
  wrap(number: number, before: number): void {
    this.varint(this.length - before);
    this.tag(number, 2);
  }

  #reserve(bytes: number): void {
    if (this.#start >= bytes) return;
    const used = this.length;
    const grown = allocUnpooled(Math.max(this.#buffer.length * 2, used + bytes));
    grown.set(this.#buffer.subarray(this.#start), grown.length - used);
    this.#start = grown.length - used;
    this.#buffer = grown;
  }
}

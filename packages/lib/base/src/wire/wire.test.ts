import { finish, Reader, readBigint, readNumber, sizeOfVarint, Writer, writeBigint, writeVarint } from "./index.js";

it.each([0, 1, 127, 128, 2 ** 31 - 1, 2 ** 31, 2 ** 32, Number.MAX_SAFE_INTEGER])("writes and reads %d as protobufjs does", (value) => {
  const bytes = Buffer.alloc(sizeOfVarint(value));
  expect(writeVarint(bytes, 0, value)).toBe(bytes.length);
  expect(bytes).toEqual(finish(Writer.create().uint64(value)));
  expect(readNumber(Reader.create(bytes))).toBe(value);
});

it.each([0n, 2n ** 31n, 2n ** 53n + 1n, 2n ** 64n - 1n, -5n])("keeps every bit of %d", (value) => {
  expect(readBigint(Reader.create(finish(writeBigint(Writer.create(), value))))).toBe(BigInt.asUintN(64, value));
});

it("rejects a truncated varint and a number above 2^53", () => {
  expect(() => readNumber(Reader.create(Buffer.of(0x80)))).toThrow(RangeError);
  expect(() => readBigint(Reader.create(Buffer.of(0x80)))).toThrow(RangeError);
  expect(() => readNumber(Reader.create(finish(writeBigint(Writer.create(), 2n ** 53n))))).toThrow(RangeError);
});

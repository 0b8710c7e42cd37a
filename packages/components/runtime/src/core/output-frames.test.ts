import { ackBytes, encodeMark, FrameReader } from "./output-frames.js";

const mark = encodeMark(Uint8Array.from({ length: ackBytes }, (_, index) => index + 7));

function frame(sequence: number, stream: number, text: string): Buffer {
  const header = Buffer.alloc(24);
  for (const [position, number] of [sequence, stream, text.length].entries()) header.writeBigUInt64LE(BigInt(number), position * 8);
  return Buffer.concat([header, Buffer.from(text)]);
}

it.each([1, 5, 31, 1000])("finds pieces behind the mark, read %i bytes at a time", (size) => {
  const reader = new FrameReader(mark);
  const read = Buffer.concat([
    frame(6, 0, "for a runtime that is gone").subarray(9),
    mark.subarray(0, 8),
    mark,
    frame(6, 0, "a\n"),
    frame(7, 1, ""),
  ]);
  const found = [];
  for (let at = 0; at < read.length; at += size) found.push(...reader.push(read.subarray(at, at + size)));
  expect(found.map(({ sequence, stream, bytes }) => [Number(sequence), stream, bytes.toString()])).toEqual([
    [6, "stdout", "a\n"],
    [7, "stderr", ""],
  ]);
});

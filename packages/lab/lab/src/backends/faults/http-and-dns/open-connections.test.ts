import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { endsWithFrame, extendTail, framesBefore, isHTTP1Request, openedStream, type Segment } from "./open-connections.js";

const frame = (type: number, stream: number, bytes = 4): Buffer =>
  Buffer.concat([Buffer.of(0, 0, bytes, type, 0, 0, 0, 0, stream), Buffer.alloc(bytes)]);
const [data, headers, ping] = [0, 1, 6];

it.each([
  ["GET / HTTP/1.1\r\nHost: a\r\n\r\n", true],
  ["OPTIONS * HTTP/1.0\r\n", true],
  ["GET /a-path-that-fills-the-packet", true],
  ["GET /key\r\n", false],
  ["GET key", false],
  ["PRI * HTTP/2.0\r\n", false],
  ["\x17\x03\x03\x00\x10", false],
])("%j starts an HTTP/1 request: %s", (text, expected) => expect(isHTTP1Request(Buffer.from(text, "latin1"))).toBe(expected));

it("finds the stream that HTTP/2 frames open, and none in other bytes", () => {
  expect(openedStream(Buffer.concat([frame(ping, 0, 8), frame(data, 3), frame(headers, 5), frame(headers, 7)]))).toBe(5);
  for (const other of [frame(data, 3), frame(headers, 4), frame(headers, 0), Buffer.alloc(64), Buffer.from("\x17\x03\x03\x01\0\0\0\0\x01")])
    expect(openedStream(other)).toBeUndefined();
});

it("drops the frames of refused streams, wherever the chunks end", async () => {
  const all = Buffer.concat([frame(data, 3), frame(headers, 5), frame(ping, 0, 8), frame(data, 5), frame(data, 1, 0)]);
  for (let at = 1; at < all.length; at++)
    expect(await buffer(framesBefore(5, Readable.from([all.subarray(0, at), all.subarray(at)])))).toEqual(
      Buffer.concat([frame(data, 3), frame(ping, 0, 8), frame(data, 1, 0)]),
    );
});

it("does not take the rest of a body of zeros for frames", () => {
  for (let bytes = 1; bytes < 30; bytes++) expect(openedStream(Buffer.concat([Buffer.alloc(bytes), frame(headers, 5)]))).toBeUndefined();
});

it("knows whether a side has stopped between two frames, also after a retransmission and a wrap of the sequence", () => {
  const all = Buffer.concat([frame(data, 3, 40), frame(ping, 0, 8)]);
  const segmentOf = (from: number, until: number) => ({ sequence: (from - 10) >>> 0, payload: all.subarray(from, until) }) as Segment;
  const ends = Array.from(all.keys(), (at) => at + 1).filter(
    (end) => end > 5 && endsWithFrame([segmentOf(0, 5), segmentOf(5, end), segmentOf(0, 5)].reduce(extendTail, [])),
  );
  expect(ends).toEqual([49, 66]);
});

// Decompression of layers and image archives. The format is detected from the content, as docker does: media types are not always right.
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";

export type Compression = "gzip" | "zstd";

/** The compression of data that begins with `head`; undefined if it is neither. */
export function compressionOf(head: Buffer): Compression | undefined {
  if (head[0] === 0x1f && head[1] === 0x8b) return "gzip";
  const magic = head.length < 4 ? 0 : head.readUInt32LE(0);
  // A zstd stream may begin with a skippable frame (RFC 8878, section 3.1.2).
  return magic === 0xfd2fb528 || magic >>> 4 === 0x184d2a5 ? "zstd" : undefined;
}

/** Decompresses gzip and zstd, and passes anything else through. */
export async function* decompress(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks = source[Symbol.asyncIterator]();
  let head: Buffer = Buffer.alloc(0);
  while (head.length < 4) {
    const next = await chunks.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const whole = prepend(head, { [Symbol.asyncIterator]: () => chunks });
  const compression = compressionOf(head);
  try {
    if (compression === undefined) yield* whole;
    else if (compression === "zstd") yield* decompressZstd(whole);
    // The iteration throws the failure of either stream.
    else yield* pipeline(Readable.from(whole, { objectMode: false }), createGunzip({ chunkSize: 128 * 1024 }), () => {});
  } finally {
    // Not awaited: it would wait for a pending read.
    chunks.return?.().catch(() => {});
  }
}

async function* prepend(head: Buffer, rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield head;
  yield* rest;
}

/** Node.js 20 has no zstd, and 22 and 24 fail on streams of several frames, so all versions use the same library. */
async function* decompressZstd(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const { ZSTDDecoder } = await import("zstddec/stream");
  const decoder = new ZSTDDecoder();
  await decoder.init();
  // The decoder pulls its input synchronously, at most one chunk for each output. So one chunk is always kept waiting.
  const waiting: Buffer[] = [];
  let emptyOutputsLeft = 0;
  function* input(): Generator<Buffer> {
    for (let chunk = waiting.pop(); chunk !== undefined; chunk = waiting.pop()) {
      emptyOutputsLeft = chunk.length;
      yield chunk;
    }
  }
  const outputs = decoder.decodeStreaming(input());
  function* decodeWhile(condition: () => boolean): Generator<Buffer> {
    while (condition()) {
      const { done, value } = outputs.next() as { done: boolean; value: Uint8Array };
      if (done) return;
      if (value.length > 0) yield Buffer.from(value.buffer, value.byteOffset, value.length);
      // On corrupt data the decoder neither advances nor throws. On valid data, each empty output consumes at least one byte.
      else if (emptyOutputsLeft-- === 0) throw new Error("invalid zstd data");
    }
  }
  for await (const chunk of source) {
    if (chunk.length > 0) waiting.push(chunk);
    yield* decodeWhile(() => waiting.length > 0);
  }
  yield* decodeWhile(() => true);
}

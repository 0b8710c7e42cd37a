import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { describeNeeding } from "@lenj/base/testing";
import { decompress } from "./decompress.js";

const zstd = (input: Buffer, ...flags: string[]): Buffer => execFileSync("zstd", ["-c", ...flags], { input, maxBuffer: 1e8 });
const skippable = (bytes: number): Buffer => {
  const frame = Buffer.alloc(8 + bytes, 7);
  frame.writeUInt32LE(bytes, frame.writeUInt32LE(0x184d2a50));
  return frame;
};
const read = (bytes: Buffer, chunkBytes: number): Promise<Buffer> => {
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) =>
    bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes),
  );
  return buffer(decompress(Readable.from(chunks)));
};
const parts = [randomBytes(5_000), Buffer.alloc(3_000_000, "text "), Buffer.alloc(0), Buffer.from("end")];
const whole = Buffer.concat(parts);

describeNeeding(["zstd"], "decompress", () => {
  it.each([3, 1_000, 1_000_000])(
    "reads zstd of several frames, skippable frames, gzip and plain data in chunks of %d bytes",
    async (size) => {
      // As in zstd:chunked layers: a frame for each file, and metadata in skippable frames.
      const chunked = Buffer.concat([skippable(0), ...parts.flatMap((part) => [zstd(part), skippable(100)])]);
      for (const bytes of [chunked, zstd(whole, "--long=27", "--no-check"), Buffer.concat(parts.map((part) => gzipSync(part)))])
        expect((await read(bytes, size)).equals(whole)).toBe(true);
      expect((await read(Buffer.from("plain"), size)).toString()).toBe("plain");
    },
  );

  it("fails on truncated and corrupt data", async () => {
    const compressed = zstd(whole);
    await expect(read(compressed.subarray(0, -9), 1_000)).rejects.toThrow("Incomplete stream");
    await expect(read(Buffer.concat([compressed, Buffer.alloc(100, "junk")]), 1_000)).rejects.toThrow("invalid zstd data");
    await expect(read(Buffer.from(compressed).fill(0xff, 100, 200), 1_000)).rejects.toThrow("invalid zstd data");
    await expect(read(gzipSync(whole).subarray(0, -9), 1_000)).rejects.toThrow("unexpected end of file");
  });
});

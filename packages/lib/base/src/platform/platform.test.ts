// Node.js is the reference for the browser's implementations.
import { crc32 } from "node:zlib";
import fc from "fast-check";
import { queueMacrotask } from "../drivers/macrotask.js";
import { queueMacrotask as queueWebMacrotask } from "../drivers/macrotask.web.js";
import { SystemRandom } from "../drivers/system-random.web.js";
import * as node from "./bytes.js";
import * as web from "./bytes.web.js";
import { crc32 as webCRC32 } from "./crc32.web.js";
import * as nodeHash from "./hash.js";
import * as webHash from "./hash.web.js";

const text = fc.oneof(
  fc.string({ size: "medium" }),
  fc.string({ unit: "binary" }),
  fc.string({ unit: fc.constantFrom("a", "\0", "\x80", "é", "\ufeff", "\ufffd", "\ud83d", "\ude00") }),
);
/** Views that do not start at the start of their memory. */
const bytes = fc
  .oneof(fc.uint8Array({ size: "medium" }), fc.uint8Array({ max: 1, maxLength: 3 }), text.map(node.encodeUTF8))
  .map((content) => Uint8Array.of(7, ...content, 7).subarray(1, -1));
const offset = fc.option(fc.nat(20), { nil: undefined });
const data = fc.oneof(bytes, text);
const plain = (value: unknown): unknown => (value instanceof Uint8Array ? [...value] : value);

describe("bytes", () => {
  it("has the same functions on both platforms", () => {
    expect(Object.keys(web)).toEqual(Object.keys(node));
  });

  it.each<[keyof typeof node, fc.Arbitrary<unknown>[]]>([
    ["allocBytes", [fc.nat(100)]],
    ["asBytes", [bytes]],
    ["copyBytes", [bytes]],
    ["concatBytes", [fc.array(bytes)]],
    ["compareBytes", [bytes, bytes]],
    ["equalBytes", [bytes, bytes]],
    ["encodeUTF8", [text]],
    ["decodeUTF8", [bytes, offset, offset]],
    ["utf8Length", [text]],
    ["isUTF8", [bytes]],
    ["encodeLatin1", [text]],
    ["decodeLatin1", [bytes, offset, offset]],
    ["encodeHex", [bytes]],
    ["encodeBase64", [data]],
    ["encodeBase64URL", [data]],
    ["decodeBase64", [fc.oneof(fc.base64String(), fc.string({ unit: fc.constantFrom(..."Az9+/-_=\r\n !".split("")) }))]],
  ])("%s agrees", (name, parameters) => {
    fc.assert(
      fc.property(fc.tuple(...parameters), (values) => {
        const [ours, theirs] = [web, node].map((platform) => plain(Reflect.apply(platform[name], undefined, values)));
        expect(ours).toEqual(theirs);
      }),
      { numRuns: 300, seed: 1 },
    );
  });

  it("writes text in place, and encodes a large array", () => {
    const [ours, theirs] = [web.allocBytes(300_000), node.allocBytes(300_000)];
    const long = "aé😀".repeat(40_000);
    expect(web.writeUTF8(ours, long, 5)).toBe(node.writeUTF8(theirs, long, 5));
    expect(web.encodeBase64(ours)).toBe(node.encodeBase64(theirs));
  });

  it("reads and writes integers as Buffer does", () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 18, maxLength: 18 }), (source) => {
        const buffer = Buffer.from(source);
        const values = [web.readUint32(source), web.readUint48(source, 4), web.readBigUint64(source, 10)] as const;
        expect(values).toEqual([buffer.readUInt32BE(), buffer.readUIntBE(4, 6), buffer.readBigUInt64BE(10)]);
        const written = new Uint8Array(18);
        web.writeBigUint64(written, values[2], 10);
        web.writeUint48(written, values[1], 4);
        web.writeUint32(written, values[0]);
        expect(written).toEqual(source);
      }),
    );
    expect(() => web.readBigUint64(new Uint8Array(8), 1)).toThrow(RangeError);
    expect(() => web.writeUint32(new Uint8Array(3), 1)).toThrow(RangeError);
  });
});

it.each(["sha1", "sha256", "sha512"] as const)("%s agrees, also for a copy", (algorithm) => {
  fc.assert(
    fc.property(data, data, fc.constantFrom("hex", "base64", "base64url"), (first, second, encoding) => {
      const [ours, theirs] = [webHash, nodeHash].map(({ createHash }) => {
        const hash = createHash(algorithm).update(first);
        return [plain(hash.copy().digest()), hash.update(second).digest(encoding)];
      });
      expect(ours).toEqual(theirs);
    }),
  );
});

it("HMAC and CRC-32 agree", () => {
  fc.assert(
    fc.property(text, text, bytes, bytes, (key, message, first, second) => {
      expect(plain(webHash.hmacSHA256(key, message))).toEqual(plain(nodeHash.hmacSHA256(key, message)));
      expect(webCRC32(second, webCRC32(first))).toBe(crc32(node.concatBytes([first, second])));
    }),
  );
});

it.each([
  ["Node.js", queueMacrotask],
  ["browsers", queueWebMacrotask],
])("macrotasks for %s run in order, after promise reactions", async (_, queue) => {
  const seen: string[] = [];
  const react = (name: string): void => queueMicrotask(() => queueMicrotask(() => seen.push(name)));
  queue(() => react("first"));
  queue(() => seen.push("second"));
  react("reaction");
  await new Promise<void>((resolve) => queue(() => queue(resolve)));
  expect(seen).toEqual(["reaction", "first", "second"]);
});

it("the browser's entropy covers its range, and fills a large array", () => {
  const random = new SystemRandom();
  expect(new Set(Array.from({ length: 500 }, () => random.below(3)))).toEqual(new Set([0, 1, 2]));
  expect(new Set(random.bytes(100_000).subarray(70_000)).size).toBe(256);
});

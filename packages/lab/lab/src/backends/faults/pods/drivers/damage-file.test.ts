import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { SeededRandom } from "@lenj/base";
import { damageFile } from "./damage-file.js";

const directory = mkdtempSync(`${tmpdir()}/lenj-damage-`);
afterAll(() => rmSync(directory, { recursive: true }));
const preallocated = Buffer.alloc(8_192).fill(1, 0, 600).fill(1, 4_096, 4_106);

async function damage(content: Buffer, how: Parameters<typeof damageFile>[1], seed = 1) {
  const file = { path: "/data/wal", hostPath: `${directory}/wal` };
  writeFileSync(file.hostPath, content);
  const text = await damageFile(file, how, new SeededRandom(seed));
  return { text, bytes: readFileSync(file.hostPath) };
}

it("flips the bit that it reports, the same one for the same seed", async () => {
  const { text, bytes } = await damage(preallocated, {});
  expect(text).toBe(`flipped 1 bit of /data/wal, at offset ${[...bytes.keys()].filter((at) => bytes[at] !== preallocated[at])}`);
  expect((await damage(preallocated, {})).text).toBe(text);
  expect((await damage(preallocated, {}, 2)).text).not.toBe(text);
});

it("flips only data, and no bit twice", async () => {
  const content = Buffer.alloc(8_192).fill(1, 0, 6).fill(1, 4_096, 4_100);
  const { text, bytes } = await damage(content, { flipBits: 1_000 });
  expect([text?.slice(0, 15), bytes.equals(content.map((byte) => byte && 0xfe))]).toEqual(["flipped 80 bits", true]);
});

it("truncates from the end of the data, and leaves a file of zeros alone", async () => {
  expect((await damage(preallocated, { truncateBytes: 6 })).text).toBe("truncated /data/wal from 8192 to 4100 bytes");
  expect((await damage(preallocated, { truncateBytes: 2 ** 30 })).bytes).toHaveLength(0);
  expect(await damage(Buffer.alloc(9), { truncateBytes: 1 })).toEqual({ text: undefined, bytes: Buffer.alloc(9) });
});

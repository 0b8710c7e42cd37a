// Against logs that the real LevelDB wrote.
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { findJournalDamage } from "./journal-damage.js";
import { levelFolder } from "./level-folder.js";

let directory: string;
let file: string;
let journal: Buffer;
/** Where the last batch starts. It spans three blocks. */
let last: number;

beforeAll(async () => {
  directory = mkdtempSync(`${tmpdir()}/lenj-journal-`);
  file = `${directory}/log/000003.log`;
  const database = await levelFolder(directory).open("log");
  // The first leaves less than a header of its block.
  for (const [n, size] of [32_736, 10, 40_000, 0, 3_000, 500, 70_000].entries()) {
    last = statSync(file).size;
    await database.write([{ type: "put", key: Buffer.of(n), value: randomBytes(size) }]);
  }
  await database.close();
  journal = readFileSync(file);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const flipped = (offset: number): Buffer => Buffer.from(journal).fill((journal[offset] ?? 0) ^ 0x40, offset, offset + 1);
const offsets = (from: number, to: number): number[] => Array.from({ length: Math.ceil((to - from) / 997) }, (_, n) => from + n * 997);

it("finds a changed byte in any batch but the last", () => {
  expect(findJournalDamage(journal)).toBeUndefined();
  for (const offset of [...offsets(0, last), 4, 5, 6, 32_768 + 5]) expect(findJournalDamage(flipped(offset))).toBeLessThanOrEqual(offset);
});

it("accepts a last write that is short, has lost a page, or ends in blocks of an older log", () => {
  for (const offset of offsets(last, journal.length)) {
    expect(findJournalDamage(journal.subarray(0, offset))).toBeUndefined();
    expect(findJournalDamage(Buffer.from(journal).fill(0, offset, Math.min(offset + 4_096, journal.length)))).toBeUndefined();
  }
  expect(findJournalDamage(Buffer.concat([journal.subarray(0, 3 * 32_768), journal.subarray(0, 65_536)]))).toBeUndefined();
});

it("refuses a damaged raft log, and leaves it as it is", async () => {
  writeFileSync(file, flipped(last - 1));
  await expect(levelFolder(directory).open("log")).rejects.toMatchObject({ code: "DATA_DAMAGED", message: expect.stringContaining(file) });
  expect(readFileSync(file).equals(flipped(last - 1))).toBe(true);
});

// What a power cut leaves of a real LevelDB database that was being created or deleted.
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { SystemClock } from "@lenj/base";
import { appliedRow } from "./level-backend.js";
import { levelFolder } from "./level-folder.js";
import { openData } from "./open-data.js";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-interrupted-`);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const row = { type: "put", key: Buffer.of(1), value: Buffer.of(2) } as const;

async function writeRow(): Promise<void> {
  const database = await levelFolder(directory).open("log");
  await database.write([row]);
  await database.close();
}

function emptyFirstManifest(): void {
  writeFileSync(`${directory}/log/CURRENT`, "MANIFEST-000001\n");
  writeFileSync(`${directory}/log/MANIFEST-000001`, "");
}

describe("a database whose first manifest is empty", () => {
  it("opens with the rows of its write-ahead log", async () => {
    await writeRow();
    emptyFirstManifest();
    const database = await levelFolder(directory).open("log");
    const value = database.get(row.key);
    await database.close();
    expect([...(value ?? [])]).toEqual([...row.value]);
  });

  it("is refused if it has tables, and keeps them", async () => {
    await writeRow();
    await writeRow();
    emptyFirstManifest();
    await expect(levelFolder(directory).open("log")).rejects.toMatchObject({ code: "DATA_DAMAGED" });
    expect(readdirSync(`${directory}/log`)).toContainEqual(expect.stringMatching(/\.ldb$/));
  });
});

it.each([
  ["state", 9],
  ["incoming.complete", 0],
])("a member starts although %s is half deleted", async (deleted, index) => {
  const folder = levelFolder(directory);
  await (await folder.open("state")).close();
  const incoming = await folder.open("incoming");
  await incoming.write([{ ...appliedRow(9, 2), type: "put" }]);
  await incoming.close();
  rmSync(`${directory}/${deleted}/MANIFEST-000002`);
  const { applied, backend, log } = await openData(folder, new SystemClock(), []);
  await Promise.all([backend.close(), log.close()]);
  expect([applied.index, folder.hasIncoming()]).toEqual([index, false]);
});

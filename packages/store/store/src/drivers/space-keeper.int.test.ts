import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SystemClock, silentLogger } from "@lenj/base";
import { LevelDatabase } from "./level/level-database.js";
import { LevelLog } from "./level/level-log.js";
import { bytesInUseOf, everything, SpaceKeeper } from "./space-keeper.js";

const rowCount = 1_500;
const rowBytes = 48 * 1024;
const keyOf = (number: number): Buffer => Buffer.from(`k${String(number).padStart(8, "0")}`);

describe("SpaceKeeper", () => {
  const folder = mkdtempSync(join(tmpdir(), "lenj-space-"));
  let database: LevelDatabase;

  beforeAll(async () => {
    database = await LevelDatabase.open(folder, { writeBufferBytes: 4 * 1024 * 1024, cacheBytes: 1024 * 1024 });
    for (let from = 0; from < rowCount; from += 100)
      await database.write(
        Array.from({ length: 100 }, (_, at) => ({ type: "put" as const, key: keyOf(from + at), value: randomBytes(rowBytes) })),
      );
  });

  afterAll(async () => {
    await database.close();
    rmSync(folder, { recursive: true });
  });

  it("leaves files alone that are in use, and gives back what is not, while rows are read", async () => {
    let usedBytes = rowCount * rowBytes;
    const keeper = new SpaceKeeper({ database }, () => usedBytes, new SystemClock(), silentLogger);
    await keeper.look();
    expect(keeper.rewrites).toBe(0);
    const dropped = rowCount - 10;
    await database.write(Array.from({ length: dropped }, (_, at) => ({ type: "del" as const, key: keyOf(at) })));
    usedBytes = 10 * rowBytes;
    const looking = keeper.look();
    for (let number = dropped; number < rowCount; number += 1) expect(database.get(keyOf(number))).toHaveLength(rowBytes);
    await looking;
    expect(keeper.rewrites).toBe(1);
    expect(await database.approximateSize(new Uint8Array(0), Uint8Array.of(0xff))).toBeLessThan(4 * 1024 * 1024);
    await keeper.look();
    expect(keeper.rewrites).toBe(1);
  });

  it("rewrites for a few megabytes, and only once if that frees nothing", async () => {
    const rows = Array.from({ length: 150 }, (_, at) => ({ type: "put" as const, key: keyOf(at), value: randomBytes(rowBytes) }));
    await database.write(rows);
    await database.compactRange(new Uint8Array(0), Uint8Array.of(0xff));
    const keeper = new SpaceKeeper({ database }, () => 0, new SystemClock(), silentLogger);
    await keeper.look();
    await keeper.look();
    expect(keeper.rewrites).toBe(1);
  });
});

it("gives back the Raft log's dropped entries once writes are few, and keeps the others", async () => {
  const folder = mkdtempSync(join(tmpdir(), "lenj-space-"));
  const open = async () => LevelLog.open(await LevelDatabase.open(folder, { writeBufferBytes: 4 * 1024 * 1024, cacheBytes: 1024 * 1024 }));
  const entries = Array.from({ length: 600 }, (_, at) => ({
    index: at + 1,
    term: 1,
    type: "normal" as const,
    data: randomBytes(rowBytes),
  }));
  try {
    const { log } = await open();
    const keeper = new SpaceKeeper(log, bytesInUseOf(log), new SystemClock(), silentLogger);
    for (const entry of entries.slice(0, -1)) await log.append([{ entries: [entry] }]);
    await keeper.look();
    await keeper.look();
    expect(keeper.rewrites).toBe(0);
    log.compactLater(570, 1);
    await log.append([{ entries: entries.slice(-1) }]);
    log.writtenBytes += 2e6;
    await keeper.look();
    expect(keeper.rewrites).toBe(0);
    await keeper.look();
    expect(await log.database.approximateSize(...everything)).toBeLessThan(2e6);
    await log.close();
    const { log: reopened, stored } = await open();
    await reopened.close();
    expect(stored?.entries.map(({ index, data }, at) => entries[570 + at]?.data.equals(data) && index)).toEqual(
      entries.slice(570).map(({ index }) => index),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
});

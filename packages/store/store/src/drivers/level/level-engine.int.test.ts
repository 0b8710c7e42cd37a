import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterLongRest } from "@lenj/component-base";
import { LevelDatabase } from "./level-database.js";

it("moves its memtable to disk after a long rest, also during writes, and not once it is closed", async () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-level-`);
  const open = () => LevelDatabase.open(directory, { writeBufferBytes: 4e6, cacheBytes: 1e6 });
  const tables = () => readdirSync(directory).filter((name) => name.endsWith(".ldb"));
  const keys = Array.from({ length: 50 }, (_, n) => Buffer.from(`key-${n}`));
  try {
    const database = await open();
    const rests = [];
    for (const [n, key] of keys.entries()) {
      await database.write([{ type: "put", key, value: key }]);
      if (n === 24) expect(tables()).toEqual([]);
      if (n === 24) rests.push(...[...afterLongRest].map((letGo) => letGo()));
    }
    await Promise.all(rests);
    expect(tables()).toHaveLength(1);
    await database.close();
    expect(afterLongRest.size).toBe(0);
    const reopened = await open();
    expect(keys.map((key) => String(reopened.get(key)))).toEqual(keys.map(String));
    await reopened.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});

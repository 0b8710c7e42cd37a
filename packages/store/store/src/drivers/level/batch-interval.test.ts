import { ManualClock } from "@lenj/base/testing";
import { encodeRevision } from "@lenj/mvcc";
import { memoryDatabase } from "../../testing/memory-database.js";
import { LevelBackend } from "./level-backend.js";

it.each([
  ["key", 100, 4_000],
  ["lease", 100, 4_000],
  ["key", 100_000, 100],
  ["members", 100, 100],
] as const)("a waiting group that gains a %s row of %i bytes is written %i ms later", async (table, bytes, waitMs) => {
  const clock = new ManualClock();
  const backend = await LevelBackend.open(memoryDatabase(new Map()), clock);
  backend.batchIntervalMs = 5_000;
  backend.setApplied(1, 1);
  clock.advance(1_000);
  backend.put(table, encodeRevision(2, 0), Buffer.alloc(bytes));
  backend.setApplied(2, 1);
  expect(clock.nextDueInMs()).toBe(waitMs);
  const durable = new Promise((resolve) => {
    backend.onDurable = resolve;
  });
  clock.advance(waitMs);
  expect(await durable).toBe(2);
  backend.setApplied(3, 1);
  expect(clock.nextDueInMs()).toBe(5_000);
});

import { ManualClock } from "@lenj/base/testing";
import { encodeRevision } from "@lenj/mvcc";
import fc from "fast-check";
import { memoryDatabase } from "../../testing/memory-database.js";
import { LevelBackend } from "./level-backend.js";

const hex = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString("hex");

async function listed(chunks: AsyncIterable<readonly (readonly [Buffer, Buffer])[]>) {
  const rows: unknown[] = [];
  for await (const chunk of chunks) for (const row of chunk) rows.push(row.map(hex));
  return rows;
}

const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ sizes: fc.array(fc.constantFrom(1, 20, 300, 3_000, 9_000), { minLength: 1 }), first: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ dropFrom: fc.nat(), count: fc.integer({ min: 1, max: 8 }) }) },
  { weight: 3, arbitrary: fc.constantFrom("begin to write", "flush", "restart") },
);

describe("the key table on disk", () => {
  it("holds what a map does, whatever is written together, dropped, or read while it is written", async () => {
    const property = fc.asyncProperty(fc.array(step, { maxLength: 40, size: "max" }), fc.nat(), async (steps, resumeAt) => {
      const stored = new Map<string, Uint8Array>();
      const open = () => LevelBackend.open(memoryDatabase(stored), new ManualClock());
      let backend = await open();
      const model: { key: Uint8Array; row: Buffer | undefined }[] = [];
      for (const [main, one] of steps.entries()) {
        if (one === "begin to write") void backend.flush();
        else if (one === "flush") await backend.flush();
        else if (one === "restart") backend = await backend.close().then(open);
        else if ("sizes" in one) {
          const rows = one.sizes.map((size, sub) => ({ key: encodeRevision(main, sub), row: Buffer.alloc(size, model.length + sub) }));
          model.push(...rows);
          // A deferred deletion writes some of its keys before their turn.
          for (const { key, row } of [...rows.splice(one.first % rows.length, 1), ...rows]) backend.put("key", key, row);
        } else {
          for (const entry of model.slice(one.dropFrom % (model.length + 1)).slice(0, one.count)) {
            backend.delete("key", entry.key);
            entry.row = undefined;
          }
        }
        expect(model.map(({ key }) => hex(backend.get("key", key)))).toEqual(model.map(({ row }) => hex(row)));
      }
      await backend.flush();
      const left = model.filter(({ row }) => row !== undefined).map(({ key, row }) => [hex(key), hex(row)]);
      expect(await listed(backend.rows("key"))).toEqual(left);
      const sent = left.map(([key, row]) => [`6b${key}`, row]);
      const count = resumeAt % (sent.length + 1);
      expect(await listed(backend.allRows({ after: Buffer.from(sent[count - 1]?.[0] ?? "", "hex") }))).toEqual(sent.slice(count));
      for (const { key } of model) backend.delete("key", key);
      await backend.flush();
      expect([...stored.keys()].filter((name) => !name.startsWith("g"))).toEqual([]);
    });
    await fc.assert(property, { seed: 1, numRuns: 150 });
  });

  it("gives the engine few rows for many small ones", async () => {
    const stored = new Map<string, Uint8Array>();
    const backend = await LevelBackend.open(memoryDatabase(stored), new ManualClock());
    for (let main = 2; main < 1_002; main += 1) backend.put("key", encodeRevision(main, 0), Buffer.alloc(100));
    await backend.flush();
    expect(stored.size).toBeLessThan(40);
    expect(await listed(backend.rows("key"))).toHaveLength(1_000);
  });
});

import { equalBytes } from "@lenj/base/bytes";
import fc from "fast-check";
import { createKeyEntry, type KeyEntry } from "./key-entry.js";
import { ValueCache } from "./value-cache.js";

const createEntries = (length: number): KeyEntry[] => Array.from({ length }, (_, n) => createKeyEntry(String(n), 1, 0));

describe("ValueCache", () => {
  it.each([50_000, Number.POSITIVE_INFINITY])("returns the newest values, which stay valid, within %d bytes", (bytesMax) => {
    const steps = fc.array(fc.tuple(fc.nat(39), fc.constantFrom(0, 1, 900, 3_000, 4_096, 4_097)), { minLength: 300, maxLength: 300 });
    fc.assert(
      fc.property(steps, (writes) => {
        const cache = new ValueCache(bytesMax);
        const entries = createEntries(40);
        const newest = new Map<KeyEntry, Uint8Array | undefined>();
        const reads: [read: Uint8Array | undefined, written: Uint8Array | undefined][] = [];
        for (const [step, [n, length]] of writes.entries()) {
          const entry = entries[n] as KeyEntry;
          reads.push([cache.get(entry), newest.get(entry)]);
          const value = length === 0 ? undefined : new Uint8Array(length).fill(step);
          newest.set(entry, value);
          if (value === undefined) cache.forget(entry);
          else cache.set(entry, value);
        }
        expect(entries.reduce((sum, entry) => sum + (cache.get(entry)?.length ?? 0), 0)).toBeLessThanOrEqual(bytesMax);
        return reads.every(([read, written]) =>
          read === undefined ? written === undefined || Number.isFinite(bytesMax) : written !== undefined && equalBytes(read, written),
        );
      }),
      { numRuns: 30 },
    );
  });

  it("does not keep a slab for each cold value between the writes of a hot key", () => {
    const cache = new ValueCache(20_000);
    const hot = createKeyEntry("hot", 1, 0);
    const cold = createEntries(50);
    for (const entry of cold) {
      cache.set(entry, new Uint8Array(100));
      for (let n = 0; n < 20; n += 1) cache.set(hot, new Uint8Array(2_000));
    }
    expect(new Set([hot, ...cold].map((entry) => cache.get(entry)?.buffer)).size).toBe(1);
  });
});

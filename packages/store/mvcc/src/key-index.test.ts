import fc from "fast-check";
import { isDeletionAt } from "./key-entry.js";
import { KeyIndex } from "./key-index.js";
import { endOfKeys } from "./key-range.js";

const keys = fc.string({ unit: fc.constantFrom("a", "b", "c"), minLength: 1, maxLength: 3 });
const steps = fc.array(fc.tuple(fc.constantFrom("put", "put", "put", "delete", "delete", "compact"), keys, keys, fc.nat(12)), {
  maxLength: 200,
  size: "max",
});

describe("KeyIndex", () => {
  it("counts the keys that it visits, at every revision, while they come, change and are compacted away", () => {
    fc.assert(
      fc.property(fc.integer({ min: 2, max: 6 }), steps, (runLengthMax, all) => {
        const index = new KeyIndex(runLengthMax);
        let [main, compacted] = [1, 1];
        for (const [step, key, other, back] of all) {
          const entry = index.get(key);
          if (step === "put") index.add(key, ++main, 0, false);
          else if (step === "compact") index.dropSome((compacted = Math.max(compacted, main - back)), 5, () => {});
          else if (entry !== undefined && !isDeletionAt(entry, entry.history.length - 2)) index.append(entry, ++main, 0, true);
          for (const range of [
            { start: "", end: endOfKeys },
            { start: key, end: other },
            { start: other, end: undefined },
          ])
            for (const revision of [main, Math.max(compacted, main - back)]) {
              const visited: unknown[] = [];
              index.visit(range, revision, (one) => visited.push(one) > 0);
              if (index.count(range, revision) !== visited.length) return false;
            }
        }
        return true;
      }),
      { seed: 1, numRuns: 200 },
    );
  });

  it("looks at no key again whose neighbours have not changed", () => {
    const index = new KeyIndex(8);
    const entries = Array.from({ length: 1_000 }, (_, n) => index.add(String(n).padStart(4, "0"), n + 2, 0, false));
    const all = { start: "", end: endOfKeys };
    expect(index.count(all, 2_000)).toBe(1_000);
    index.add("0500", 1_500, 0, true);
    const looked = new Set();
    for (const entry of entries) {
      const { history } = entry;
      Object.defineProperty(entry, "history", { get: () => looked.add(entry) && history });
    }
    expect(index.count(all, 2_000)).toBe(999);
    expect(looked.size).toBeLessThanOrEqual(8);
  });
});

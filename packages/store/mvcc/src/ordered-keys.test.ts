import fc from "fast-check";
import { endOfKeys } from "./key-range.js";
import { OrderedKeys } from "./ordered-keys.js";

const keys = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\xff"), maxLength: 3 });
const steps = fc.array(fc.tuple(fc.constantFrom("add", "add", "delete", "delete range"), keys, keys), { maxLength: 300, size: "max" });

describe("OrderedKeys", () => {
  it("has what a sorted map has, through splits and merges of its runs", () => {
    fc.assert(
      fc.property(fc.integer({ min: 2, max: 8 }), steps, (runLengthMax, all) => {
        const ordered = new OrderedKeys<{ key: string }>(runLengthMax);
        const model = new Map<string, { key: string }>();
        const listed = (start: string, end: string): string[] => {
          const found: string[] = [];
          ordered.forRange(start, end, ({ key }) => found.push(key) > 0);
          return found;
        };
        for (const [step, key, other] of all) {
          const between = (): string[] => [...model.keys()].filter((one) => one >= key && one < other).sort();
          if (step === "add") {
            const item = { key };
            if (!model.has(key)) model.set(key, item);
            expect(ordered.add(item)).toBe(model.get(key));
          }
          for (const gone of step === "add" ? [] : step === "delete" ? [key] : between().slice(0, 4)) {
            ordered.delete(gone);
            model.delete(gone);
          }
          expect(ordered.get(other)).toBe(model.get(other));
          expect(listed(key, other).join()).toBe(between().join());
        }
        expect(ordered.size).toBe(model.size);
        expect(listed("", endOfKeys)).toEqual([...model.keys()].sort());
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it("stops when told", () => {
    const ordered = new OrderedKeys<{ key: string }>(2);
    for (const key of "edcba") ordered.add({ key });
    const found: string[] = [];
    ordered.forRange("b", endOfKeys, ({ key }) => found.push(key) < 3);
    expect(found).toEqual(["b", "c", "d"]);
  });
});

import fc from "fast-check";
import { DropList } from "./drop-list.js";
import type { KeyEntry } from "./key-entry.js";

const entry = {} as KeyEntry;
// Around the size of a block.
const count = fc.constantFrom(0, 1, 3, 4_095, 4_096, 4_097);

it("gives its items in the order in which they became droppable, also those that were added afterwards", () => {
  const round = fc.record({ before: count, inserted: count, after: count, taken: fc.oneof(count, fc.constant(Number.POSITIVE_INFINITY)) });
  const property = fc.property(fc.array(round, { maxLength: 4 }), (rounds) => {
    const list = new DropList();
    const wanted: number[] = [];
    const got: number[] = [];
    const add = (to: DropList, at: number, items: number): void => {
      for (let n = 0; n < items; n++) to.push(at, entry, wanted.push(wanted.length) - 1);
    };
    for (const [n, { before, inserted, after, taken }] of rounds.entries()) {
      const others = new DropList();
      add(list, 3 * n, before);
      for (let left = taken; left > 0 && list.firstAt <= 3 * n; left--) got.push(list.shift().main);
      add(others, 3 * n + 1, inserted);
      add(list, 3 * n + 2, after);
      list.insert(3 * n + 1, others);
    }
    while (Number.isFinite(list.firstAt)) got.push(list.shift().main);
    expect(got.join()).toBe(wanted.join());
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});

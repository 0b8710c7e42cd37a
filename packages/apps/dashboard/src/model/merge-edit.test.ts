import { mergeEdit } from "./merge-edit.js";

it.each([
  ["different fields", { a: 1, b: 1 }, { a: 2, b: 1 }, { a: 1, b: 3 }, { a: 2, b: 3 }, []],
  ["the same change", { a: 1 }, { a: 2 }, { a: 2 }, { a: 2 }, []],
  ["deletions on both sides", { a: 1, b: 1 }, { a: 1 }, { b: 1 }, {}, []],
  ["a map that both added", {}, { m: { a: 1 } }, { m: { b: 1 } }, { m: { a: 1, b: 1 } }, []],
  ["different values", { m: { a: 1 } }, { m: { a: 2 } }, { m: { a: 3 } }, { m: { a: 2 } }, ["m.a"]],
  ["a deletion of a changed field", { a: 1 }, {}, { a: 3 }, {}, ["a"]],
  ["empty lists", { a: [] }, { b: [] }, { a: [] }, { b: [] }, []],
  ["keys in another order", { l: [{ a: 1, b: 1 }] }, { l: [{ a: 2, b: 1 }] }, { l: [{ b: 1, a: 1 }] }, { l: [{ a: 2, b: 1 }] }, []],
  ["different lists", { l: [1] }, { l: [1, 2] }, { l: [1, 3] }, { l: [1, 2] }, ["l"]],
])("merges %s", (_, original, edited, current, merged, conflicts) =>
  expect(mergeEdit(original, edited, current)).toEqual({ merged, conflicts }),
);

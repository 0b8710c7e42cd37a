import { sortRows } from "./sort-rows.js";

it("sorts siblings, and keeps each row below its parent", () => {
  const rows = ["b", " z", "  2", "  1", " y", "a", " x", "c"];
  const sorted = sortRows(
    rows,
    (a, b) => a.localeCompare(b),
    (row) => row.search(/\S/),
  );
  expect(sorted).toEqual(["a", " x", "b", " y", " z", "  1", "  2", "c"]);
});

// Sorts the rows of a table that may be a flattened tree. Pure.

/** A row stays below its parent, which is the last row before it with a lower depth. */
export function sortRows<Row>(rows: readonly Row[], compare: (a: Row, b: Row) => number, depthOf: (row: Row) => number): Row[] {
  const families: { readonly head: Row; readonly below: Row[] }[] = [];
  for (const row of rows) {
    const last = families.at(-1);
    if (last !== undefined && depthOf(row) > depthOf(last.head)) last.below.push(row);
    else families.push({ head: row, below: [] });
  }
  return families.sort((a, b) => compare(a.head, b.head)).flatMap(({ head, below }) => [head, ...sortRows(below, compare, depthOf)]);
}

// Aligned text.

const widthOf = (text: string): number => Array.from(text).length;
const pad = (text: string, width: number): string => text + " ".repeat(width - widthOf(text));

/** Shows the control characters that would let an object's text rewrite the terminal. */
export const escapeControls = (text: string): string => text.replaceAll("\x1b", "^[").replaceAll("\r", "\\r");

/** Formats a table. Pass the same `widths` again to keep later rows aligned with earlier ones. */
export function formatRows(rows: readonly (readonly string[])[], widths: number[] = []): string {
  const shown = rows.map((row) => row.map(escapeControls));
  for (const row of shown) for (const [column, cell] of row.entries()) widths[column] = Math.max(widths[column] ?? 6, widthOf(cell) + 3);
  return shown
    .map((row) => `${row.map((cell, column) => (column === row.length - 1 ? cell : pad(cell, widths[column] ?? 0))).join("")}\n`)
    .join("");
}

/** Elastic tabstops: a column is as wide as its widest cell among the adjacent lines that have a tab after it. */
export function alignTabs(text: string): string {
  const rows = escapeControls(text)
    .split("\n")
    .map((line) => line.split("\t"));
  for (let column = 0; rows.some((row) => row.length > column + 1); column++) {
    const block: string[][] = [];
    for (const row of [...rows, []]) {
      if (row.length > column + 1) block.push(row);
      else {
        const width = Math.max(...block.map((cells) => widthOf(cells[column] ?? ""))) + 2;
        for (const cells of block.splice(0)) cells[column] = pad(cells[column] ?? "", width);
      }
    }
  }
  return rows.map((row) => row.join("")).join("\n");
}

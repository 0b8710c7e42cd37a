import { linesOf, utility } from "./utility.js";

export const column = utility("ts:", async (invocation) => {
  const { options, stdout } = invocation;
  if (!options.has("t")) throw new Error("only -t is supported");
  const separator = options.get("s")?.[0];
  const rows: string[][] = [];
  for await (const line of linesOf(invocation))
    if (line.trim() !== "") rows.push(separator ? line.split(separator) : line.trim().split(/\s+/));
  const widths: number[] = [];
  for (const row of rows) for (const [index, cell] of row.entries()) widths[index] = Math.max(widths[index] ?? 0, cell.length);
  for (const row of rows)
    stdout(`${widths.map((width, index) => (row[index] ?? "").padEnd(index < widths.length - 1 ? width : 0)).join("  ")}\n`);
});

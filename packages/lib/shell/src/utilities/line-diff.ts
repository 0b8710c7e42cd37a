// The differences between two texts, in the formats of diff(1).
import { type StructuredPatchHunk, structuredPatch } from "diff";

/** The product of the two line counts. Larger texts are refused, because the search may take time for each pair. */
const linePairsMax = 50_000_000;

function findHunks(before: string, after: string, context: number): StructuredPatchHunk[] {
  if (before.split("\n").length * after.split("\n").length > linePairsMax) throw new Error("the texts have too many lines to compare");
  return structuredPatch("", "", before, after, "", "", { context }).hunks;
}

export function formatNormal(before: string, after: string): string {
  const range = (start: number, count: number): string => (count > 1 ? `${start},${start + count - 1}` : `${start + count - 1}`);
  return findHunks(before, after, 0)
    .map(({ oldStart, oldLines, newStart, newLines, lines }) => {
      const letter = oldLines === 0 ? "a" : newLines === 0 ? "d" : "c";
      const body = lines.map((line) => `${line.replace(/^[-+]/, (sign) => (sign === "-" ? "< " : "> "))}\n`);
      const separatorAt = lines.findIndex((line) => line.startsWith("+"));
      if (letter === "c") body.splice(separatorAt, 0, "---\n");
      return `${range(oldStart, oldLines)}${letter}${range(newStart, newLines)}\n${body.join("")}`;
    })
    .join("");
}

/** The hunks, without the names of the files. Unlike the library's formatPatch, diff(1) omits a count of 1. */
export function formatUnified(before: string, after: string, context = 3): string {
  const range = (start: number, count: number): string => (count === 1 ? `${start}` : `${count === 0 ? start - 1 : start},${count}`);
  return findHunks(before, after, context)
    .map((hunk) => `@@ -${range(hunk.oldStart, hunk.oldLines)} +${range(hunk.newStart, hunk.newLines)} @@\n${hunk.lines.join("\n")}\n`)
    .join("");
}

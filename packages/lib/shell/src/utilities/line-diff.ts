// The differences between two texts, in the formats of diff(1).

/** Replaces the old lines from `oldAt` with the new lines from `newAt`. Positions count from 0. */
interface Change {
  readonly oldAt: number;
  readonly newAt: number;
  readonly removed: string[];
  readonly added: string[];
}

/** The product of the two line counts. Larger texts are refused, because the table takes two bytes for each pair. */
const linePairsMax = 50_000_000;

const splitLines = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];
const mark = (prefix: string, lines: readonly string[]): string =>
  lines.map((line) => prefix + (line.endsWith("\n") ? line : `${line}\n\\ No newline at end of file\n`)).join("");

/** Keeps a longest common subsequence. */
function findChanges(old: readonly string[], now: readonly string[]): Change[] {
  if (old.length * now.length > linePairsMax) throw new Error("the texts have too many lines to compare");
  const width = now.length + 1;
  const table = new Uint16Array((old.length + 1) * width);
  const common = (i: number, j: number): number => table[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--)
    for (let j = now.length - 1; j >= 0; j--)
      table[i * width + j] = old[i] === now[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  const changes: Change[] = [];
  for (let i = 0, j = 0; i < old.length || j < now.length; i++, j++) {
    const [oldAt, newAt] = [i, j];
    while (old[i] !== now[j])
      if (j === now.length || (i < old.length && common(i + 1, j) >= common(i, j + 1))) i++;
      else j++;
    if (i > oldAt || j > newAt) changes.push({ oldAt, newAt, removed: old.slice(oldAt, i), added: now.slice(newAt, j) });
  }
  return changes;
}

export function formatNormal(before: string, after: string): string {
  const range = (at: number, { length }: readonly string[]): string => (length > 1 ? `${at + 1},${at + length}` : `${at + length}`);
  return findChanges(splitLines(before), splitLines(after))
    .map(({ oldAt, newAt, removed, added }) => {
      const letter = removed.length === 0 ? "a" : added.length === 0 ? "d" : "c";
      return `${range(oldAt, removed)}${letter}${range(newAt, added)}\n${mark("< ", removed)}${letter === "c" ? "---\n" : ""}${mark("> ", added)}`;
    })
    .join("");
}

/** The hunks, without the names of the files. */
export function formatUnified(before: string, after: string, context = 3): string {
  const old = splitLines(before);
  const changes = findChanges(old, splitLines(after));
  const range = (at: number, count: number): string => (count === 1 ? `${at + 1}` : `${count === 0 ? at : at + 1},${count}`);
  let text = "";
  for (let first = changes[0]; first !== undefined; first = changes[0]) {
    const start = Math.max(first.oldAt - context, 0);
    let [body, at, growth] = ["", start, 0];
    for (let next: Change | undefined = first; next !== undefined && next.oldAt - at <= 2 * context; next = changes[0]) {
      body += mark(" ", old.slice(at, next.oldAt)) + mark("-", next.removed) + mark("+", next.added);
      at = next.oldAt + next.removed.length;
      growth += next.added.length - next.removed.length;
      changes.shift();
    }
    const count = Math.min(at + context, old.length) - start;
    const header = `@@ -${range(start, count)} +${range(start + first.newAt - first.oldAt, count + growth)} @@\n`;
    text += header + body + mark(" ", old.slice(at, at + context));
  }
  return text;
}

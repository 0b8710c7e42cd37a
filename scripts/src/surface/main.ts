// Compares this checkout with the names that the previous release documents, and exits with 1 if one is gone.
// If none is, --record replaces the record with today's names. `npm run release` does that.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { root } from "../checkout.js";
import { findBreaks, readSurface, type Surface } from "./names.js";

const read = (path: string): string => readFileSync(`${root}${path}`, "utf8");
const [record, variablesPage] = ["scripts/surface/released.tsv", "docs/reference/environment.md"];

/** Each line has a subject, a tab, and names that spaces separate. */
function readRecord(): Surface {
  const lines = read(record).trimEnd().split("\n");
  return new Map(lines.map((line) => line.split("\t")).map(([subject = "", names]) => [subject, names?.split(" ") ?? []]));
}

/** The generated reference shows all names but labels and annotations, which count only if a page mentions them. */
function writeRecord(surface: Surface): void {
  const pages = readdirSync(`${root}docs`, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".md"));
  const manual = pages.map((name) => read(`docs/${name}`)).join();
  const isDocumented = (name: string): boolean => !name.startsWith("lenj.dev/") || manual.includes(name);
  const lines = [...surface].map(([subject, names]) => `${subject}\t${names.filter(isDocumented).join(" ")}`.trimEnd());
  writeFileSync(`${root}${record}`, `${lines.join("\n")}\n`);
}

const current = await readSurface();
const used = current.get("environment variable") ?? [];
const documented: string[] = read(variablesPage).match(/LENJ_[A-Z\d_]+/g) ?? [];
const problems = [
  ...findBreaks(readRecord(), current).map(
    (name) => `${name} is gone. If users gain from that, remove it from ${record}, and give CHANGELOG.md an upgrade step.`,
  ),
  ...used.filter((name) => !documented.includes(name)).map((name) => `${variablesPage} lacks ${name}.`),
  ...documented.filter((name) => !used.includes(name)).map((name) => `${variablesPage} has ${name}, which no code uses.`),
];

if (problems.length > 0) process.exitCode = 1;
else if (process.argv.includes("--record")) writeRecord(current);
process.stdout.write(`${problems.join("\n") || "All names that the previous release documents are still there."}\n`);

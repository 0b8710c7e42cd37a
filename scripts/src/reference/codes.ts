// The reference of message codes, from docs/codes. Every `coded("…")` in the source has one entry, and every entry's code is in the source.
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { parse } from "yaml";
import { root } from "../checkout.js";
import { prose } from "./markdown.js";

interface Entry {
  /** The message as a user sees it, without the code. */
  readonly example: string;
  readonly meaning: string;
  readonly remedy: string;
}

interface Area {
  readonly title: string;
  readonly codes: Readonly<Record<string, Entry>>;
}

export function codeReference(): string[] {
  const areas = readdirSync(`${root}docs/codes`).map((name): Area => parse(readFileSync(`${root}docs/codes/${name}`, "utf8")));
  const mismatches = mismatchesOf(areas.flatMap(({ codes }) => Object.keys(codes)));
  if (mismatches.length > 0) throw new Error(`docs/codes does not match the source:\n${mismatches.join("\n")}`);
  return [
    "# Message codes",
    "A message that ends with a code in brackets has an entry here. JSON output has the same codes.",
    ...areas.flatMap(({ title, codes }) => [`## ${title}`, ...Object.entries(codes).flatMap(([code, entry]) => formatEntry(code, entry))]),
  ];
}

const formatEntry = (code: string, { example, meaning, remedy }: Entry): string[] => [
  `### ${code}`,
  `\`\`\`text\n${example.trim()}\n\`\`\``,
  prose(meaning),
  `**What to do.** ${prose(remedy)}`,
];

function mismatchesOf(documented: readonly string[]): string[] {
  const list = ["ls-files", "--cached", "--others", "--exclude-standard", "packages/*.ts", "packages/*.tsx", ":!packages/*.test.ts"];
  const paths = execFileSync("git", list, { cwd: root, encoding: "utf8" }).trim().split("\n");
  const source = paths.flatMap((path) => (existsSync(`${root}${path}`) ? [readFileSync(`${root}${path}`, "utf8")] : [])).join("\n");
  const printed = new Set(Array.from(source.matchAll(/\bcoded\(\s*"([^"]+)"/g), ([, code = ""]) => code));
  return [
    ...[...printed].filter((code) => !documented.includes(code)).map((code) => `${code} has no entry`),
    ...documented.filter((code) => !source.includes(`"${code}"`)).map((code) => `${code} is not in the source`),
    ...documented.filter((code, index) => documented.indexOf(code) < index).map((code) => `${code} has two entries`),
  ];
}

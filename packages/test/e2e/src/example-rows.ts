// The table of examples/README.md, and the commands below it.
import { readFileSync } from "node:fs";
import { repository } from "./lab.js";

const page = readFileSync(`${repository}examples/README.md`, "utf8");
const spansOf = (cell = ""): string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, span = ""]) => span);

export interface Row {
  readonly files: readonly string[];
  readonly commands: readonly string[];
  /** All of them are in what the last command prints; `…` stands for anything. */
  readonly expected: readonly string[];
}

export const rows: Row[] = [];
for (const line of page.split("\n").filter((one) => one.startsWith("| `"))) {
  const [files = [], , commands = [], promise = []] = line.split(" | ").map(spansOf);
  // "the same", says the page.
  rows.push({ files, commands, expected: promise.length === 0 ? (rows.at(-1)?.expected ?? []) : promise });
}

export const rolloutCommands: string[] = [...page.matchAll(/^ {4}(kubectl .*)$/gm)].map(([, command = ""]) => command);

export function says(output: string, expected: string): boolean {
  const parts = expected.split("…").map((part) => part.replace(/[^\w\s]/g, "\\$&").replace(/\s+/g, "\\s+"));
  return new RegExp(parts.join(".*")).test(output);
}

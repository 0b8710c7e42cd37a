// The public surface of a built checkout: what programs and scripts may rely on.
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { packageDirectories } from "../checkout.js";
import { processes } from "../package/programs.js";
import { commandsOf, helpOf, loadCLI } from "./command-lines.js";
import { type Declaration, exportsOf } from "./declarations.js";

/** One fact per line: a kind, a subject and its items, separated by tabs. Items are separated by spaces. */
export type Fact = readonly [kind: "export" | "command" | "flags" | "names", subject: string, items: readonly string[]];

export const formatFacts = (facts: readonly Fact[]): string =>
  facts.map(([kind, subject, items]) => `${[kind, subject, items.join(" ")].join("\t").trimEnd()}\n`).join("");

export const parseFacts = (text: string): Fact[] =>
  text
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => {
      const [kind, subject = "", items] = line.split("\t");
      return [kind as Fact[0], subject, items?.split(" ") ?? []];
    });

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, unknown>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly scripts?: Readonly<Record<string, string>>;
}

const readManifest = (directory: string): Manifest => JSON.parse(readFileSync(`${directory}package.json`, "utf8")) as Manifest;

const packagesOf = (root: string): string[] => packageDirectories().map((directory) => `${root}${directory}/`);

export async function recordSurface(root: string): Promise<Fact[]> {
  const flags = processes.map((name): Fact => ["flags", name, helpOf(root, name).flags.map((flag) => flag.name)]);
  return [...exportFacts(root), ...(await commandFacts(root)), ...flags, ...nameFacts(root)];
}

/** Entries with a wildcard are internal to the workspace. */
function exportFacts(root: string): Fact[] {
  const { resolve } = createRequire(root);
  return packagesOf(root)
    .map(readManifest)
    .flatMap(({ name, exports = {} }) => Object.keys(exports).map((entry) => name + entry.slice(1)))
    .filter((entry) => !entry.includes("*"))
    .flatMap((entry) =>
      [...exportsOf(resolve(entry).replace(/\.js$/, ".d.ts"))].map(([name, found]): Fact => ["export", `${entry} ${name}`, itemsOf(found)]),
    );
}

/** `value`; `type/N` with N type parameters; `.member`; `::staticMember`. */
function itemsOf({ isValue, isType, typeParameterCount, members }: Declaration): string[] {
  const named = members.filter(({ isStatic }) => isValue || !isStatic).map(({ name, isStatic }) => (isStatic ? "::" : ".") + name);
  return [...(isValue ? ["value"] : []), ...(isType ? [`type/${typeParameterCount}`] : []), ...new Set(named)];
}

/** Hidden commands and options count: deprecated names are hidden. */
export async function commandFacts(root: string): Promise<Fact[]> {
  return commandsOf(await loadCLI(root)).flatMap(([path, command]) => {
    const options = command.options.flatMap(({ short, long }) => [short, long].filter((flag) => flag !== undefined));
    const aliases = command.aliases().map((alias) => path.replace(/\S+$/, alias));
    return [path, ...aliases].map((name): Fact => ["command", name, options]);
  });
}

export function nameFacts(root: string): Fact[] {
  const source = packagesOf(root)
    .flatMap((directory) => readdirSync(`${directory}src`, { recursive: true, encoding: "utf8" }).map((name) => `${directory}src/${name}`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file) && !/\/(?:testing|gen|e2e|bench)\//.test(file))
    .map((file) => readFileSync(file, "utf8").replace(/^\s*(?:\/\/|\/?\*).*$/gm, ""))
    .join("\n");
  const found = (pattern: RegExp): string[] => [...new Set(source.match(pattern))].sort();
  return [
    ["names", "label, annotation or other key", found(/\blenj\.dev\/[\w-]+/g)],
    ["names", "environment variable", found(/\bLENJ_[A-Z_]+/g)],
    ["names", "binary", Object.keys(readManifest(root).bin ?? {})],
    ["names", "npm script", Object.keys(readManifest(root).scripts ?? {})],
  ];
}

// The public surface of a built checkout: what programs and scripts may rely on.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { root } from "../checkout.js";
import { processes } from "../package/programs.js";
import { publicEntries } from "../package/recipes.js";
import { commandsOf, helpOf, loadCLI } from "./command-lines.js";
import { type Declaration, exportsOf } from "./declarations.js";
import { keysOf, loadFormats } from "./formats.js";
import { namesInSource } from "./source-names.js";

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

export async function recordSurface(): Promise<Fact[]> {
  const flags = processes.map((name): Fact => ["flags", name, helpOf(name).flags.map((flag) => flag.name)]);
  const exports = publicEntries.flatMap((entry) =>
    [...exportsOf(typesOf(entry))].map(([name, found]): Fact => ["export", `${entry} ${name}`, itemsOf(found)]),
  );
  const names = (await nameFacts()).filter(([, subject]) => subject !== "npm script");
  return [
    ...exports,
    ...(await commandFacts()),
    ...flags,
    ...names.map(([kind, subject, items]): Fact => [kind, subject, items.filter(isPublic)]),
  ];
}

export const typesOf = (entry: string): string => `${createRequire(root).resolve(entry).slice(0, -".js".length)}.d.ts`;

/** How Lenj's own processes talk to each other. */
const privateVariables = /^LENJ_(AGENT_\w+|ENTRANCE_SECRET|GATEWAY_ROUTES|HIDDEN|REPLACED|REPLACEMENT|SCOPE_SCRIPT|STORE_MEMBERS)$/;
export const isPublic = (name: string): boolean => !privateVariables.test(name);

/** `value`; `type/N` with N type parameters; `.member`; `::staticMember`. */
function itemsOf({ isValue, isType, typeParameterCount, members }: Declaration): string[] {
  const named = members.filter(({ isStatic }) => isValue || !isStatic).map(({ name, isStatic }) => (isStatic ? "::" : ".") + name);
  return [...(isValue ? ["value"] : []), ...(isType ? [`type/${typeParameterCount}`] : []), ...new Set(named)];
}

/** Hidden commands and options count: deprecated names are hidden. */
export async function commandFacts(): Promise<Fact[]> {
  return commandsOf(await loadCLI()).flatMap(([path, command]) => {
    const options = command.options.flatMap(({ short, long }) => [short, long].filter((flag) => flag !== undefined));
    const aliases = command.aliases().map((alias) => path.replace(/\S+$/, alias));
    return [path, ...aliases].map((name): Fact => ["command", name, options]);
  });
}

export async function nameFacts(): Promise<Fact[]> {
  const { bin, scripts } = JSON.parse(readFileSync(`${root}package.json`, "utf8")) as Record<"bin" | "scripts", object>;
  const { variables, keys } = namesInSource();
  return [
    ["names", "label, annotation or other key", keys],
    ["names", "environment variable", variables],
    ["names", "binary", Object.keys(bin)],
    ["names", "npm script", Object.keys(scripts)],
    ...Object.entries(await loadFormats()).map(([name, format]): Fact => ["names", `key of ${name} files`, [...new Set(keysOf(format))]]),
  ];
}

// The names that a built checkout offers to users: what its help and its generated reference show.
import type { Command } from "commander";
import { processes } from "../package/programs.js";
import { publicEntries } from "../package/recipes.js";
import { helpOf, loadCLI, visibleCommands } from "./command-lines.js";
import { exportsOfEntry } from "./declarations.js";
import { keysOf, loadFormats } from "./formats.js";
import { namesInSource } from "./source-names.js";

/** A subject and its names, such as a command and its flags. */
type Row = readonly [subject: string, names: readonly string[]];
export type Surface = ReadonlyMap<Row[0], Row[1]>;

export async function readSurface(): Promise<Surface> {
  const { variables, keys } = namesInSource();
  return new Map([
    ...publicEntries.flatMap(exportRows),
    ...commandRows(await loadCLI(), "lenj"),
    ...processes.map((name): Row => [`lenj-${name}`, helpOf(name).flags.map((flag) => flag.name)]),
    ...Object.entries(await loadFormats()).map(([name, format]): Row => [`key of ${name} files`, [...new Set(keysOf(format))]]),
    ["environment variable", variables],
    ["label or annotation", keys],
  ]);
}

/** What `released` has and `current` lacks. */
export const findBreaks = (released: Surface, current: Surface): string[] =>
  [...released].flatMap(([subject, names]) => {
    const now = current.get(subject);
    return now === undefined ? [subject] : names.filter((name) => !now.includes(name)).map((name) => `${subject} ${name}`);
  });

function exportRows(entry: string): Row[] {
  const exported = exportsOfEntry(entry);
  const rows = [...exported].map(([name, { members }]): Row => [`${entry} ${name}`, [...new Set(members.map((member) => member.name))]]);
  return [[entry, [...exported.keys()]], ...rows.filter(([, members]) => members.length > 0)];
}

function commandRows(command: Command, path: string): Row[] {
  const flags = command.options.filter(({ hidden }) => !hidden).flatMap(({ short, long }) => [short ?? [], long ?? []].flat());
  return [[path, flags], ...visibleCommands(command).flatMap((child) => commandRows(child, `${path} ${child.name()}`))];
}

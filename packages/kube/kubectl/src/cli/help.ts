import { alignTabs } from "../print/columns.js";
import type { FlagTable } from "./flags.js";
import { globalFlags, type Subcommand } from "./subcommand.js";

/** The commands that start with the words of `path`, without the command itself. */
export function commandsBelow(commands: readonly Subcommand[], path: readonly string[]): Subcommand[] {
  return commands.filter(({ name }) => name.startsWith([...path, ""].join(" ")));
}

/** The words that can follow `path`. */
export function nextWords(commands: readonly Subcommand[], path: readonly string[]): string[] {
  return [...new Set(commandsBelow(commands, path).map(({ name }) => name.split(" ")[path.length] ?? ""))];
}

export function formatHelp(commands: readonly Subcommand[], path: readonly string[]): string {
  const find = (words: readonly string[]): Subcommand | undefined => commands.find(({ name }) => name === words.join(" "));
  const command = find(path);
  const invocation = ["kubectl", ...path].join(" ");
  const children = nextWords(commands, path).map(
    (word) => `  ${word}\t${find([...path, word])?.summary ?? nextWords(commands, [...path, word]).join(", ")}`,
  );
  const paragraphs = [
    path.length === 0 && "This is Lenj's built-in kubectl. It has the everyday commands and flags of the real one.",
    command && `${command.summary}.`,
    `Usage: ${invocation} [FLAGS] ${command === undefined ? "COMMAND" : (command.usage ?? "")}`.trim(),
    children.length > 0 && ["Commands:", ...children].join("\n"),
    command?.flags && formatFlags("Flags:", command.flags),
    formatFlags("Global flags:", globalFlags),
    children.length > 0 && `Run '${invocation} COMMAND --help' for the flags of a command.`,
  ];
  return alignTabs(`${paragraphs.filter(Boolean).join("\n\n")}\n`);
}

export function formatFlags(title: string, flags: FlagTable): string {
  return [title, ...Object.entries(flags).map(([syntax, help]) => `  ${syntax.startsWith("--") ? "    " : ""}${syntax}\t${help}`)].join(
    "\n",
  );
}

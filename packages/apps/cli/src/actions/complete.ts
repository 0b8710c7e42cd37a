// Serves the shell completion scripts with the names of commands, flags, processes, hosts and snapshots.

import { planTopology } from "@lenj/lab";
import { listSnapshots } from "@lenj/lab/backends";
import { readLab } from "@lenj/lab/drivers";
import { type CommandShape, complete } from "@lenj/lab-commands/completion";
import type { Command } from "commander";
import type { ProgramContext } from "../commands/context.js";

export function completeWords(program: Command, words: readonly string[], context: ProgramContext): string {
  return complete(shapeOf(program), words, (argument) => candidates(argument, context))
    .map((word) => `${word}\n`)
    .join("");
}

function candidates(argument: string, context: ProgramContext): readonly string[] {
  const fixed: Readonly<Record<string, readonly string[]>> = { state: ["on", "off"], shell: ["bash", "zsh", "fish"], resource: ["nodes"] };
  const known = fixed[argument];
  if (known !== undefined) return known;
  if (!["process", "node", "host", "from", "a", "b", "snapshot"].includes(argument)) return [];
  try {
    const { config, paths } = readLab(context.parentState() ?? context.stateHere());
    if (argument === "snapshot") return listSnapshots(paths).map(({ name }) => name);
    const { processes, hosts } = planTopology(config, paths);
    if (argument === "process") return processes.map(({ name }) => name);
    return hosts.filter(({ kind }) => argument !== "node" || kind === "node").map(({ name }) => name);
  } catch {
    return []; // There is no lab.
  }
}

const shapeOf = (command: Command): CommandShape => ({
  name: command.name(),
  options: command.options
    .filter(({ hidden }) => !hidden)
    .map((option) => ({
      flags: [option.short, option.long].filter((flag) => flag !== undefined),
      takesValue: option.required || option.optional,
    })),
  commands: command.createHelp().visibleCommands(command).map(shapeOf),
  arguments: command.registeredArguments.map((argument) => argument.name()),
});

// Reads the commands and flags of a built checkout from the binaries themselves.
import { spawnSync } from "node:child_process";
import { pathToFileURL } from "node:url";
import { programOf } from "@lenj/base/programs";
import type { Command } from "commander";
import { inPackages } from "../checkout.js";

export interface Flag {
  readonly name: string;
  /** Empty for a boolean flag. */
  readonly type: string;
  readonly help: string;
}

export async function loadCLI(): Promise<Command> {
  const file = pathToFileURL(inPackages("cli/dist/commands/program.js")).href;
  return ((await import(file)) as { createProgram(): Command }).createProgram();
}

export const visibleCommands = (command: Command): Command[] =>
  command
    .createHelp()
    .visibleCommands(command)
    .filter((child) => child.name() !== "help");

/** What `--help` prints: the summary, and the flags that are not hidden. */
export function helpOf(component: string): { summary: string; flags: Flag[] } {
  const { stdout, stderr } = spawnSync(process.execPath, [programOf(component), "--help"], { encoding: "utf8", timeout: 60_000 });
  const help = stdout + stderr;
  const flags = [...help.matchAll(/^ +(?:-\w, )?(--[\w-]+) ?(\S*)\n +(.*)$/gm)].map(([, name = "", type = "", text = ""]) => ({
    name,
    type,
    help: text,
  }));
  if (flags.length === 0) throw new Error(`${component} --help lists no flags:\n${help}`);
  return { summary: help.slice(0, help.indexOf("\n\n")), flags };
}

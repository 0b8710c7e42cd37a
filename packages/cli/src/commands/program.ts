// All commands of `lenj`.
import { readFileSync } from "node:fs";
import { Command } from "commander";
import { ProgramContext } from "./context.js";
import { addFaults } from "./faults.js";
import { addLook } from "./inspect.js";
import { addLifecycle } from "./lifecycle.js";
import { addTools } from "./tools.js";

export function createProgram(): Command {
  const program = new Command("lenj")
    .version(packageVersion(), "-V, --version", "print the version")
    .description("Kubernetes clusters on this machine: separate processes, real containers, failures on request")
    .option("--state <folder>", "state folder of the lab (default: $LENJ_STATE, else .lenj)")
    .option("--name <name>", "a lab by its name, whatever folder you are in")
    .enablePositionalOptions();
  const context = new ProgramContext(program);
  for (const add of [addLifecycle, addLook, addFaults, addTools]) add(program, context);
  hintAfterErrors(program);
  return program;
}

/** What is wrong stays in sight: a whole page of help would push it away. */
function hintAfterErrors(command: Command): void {
  const usage = command.createHelp().commandUsage(command);
  command.showHelpAfterError(`Usage: ${usage}\n\`${usage.replace(/ [[<].*/, "")} --help\` says more`);
  command.commands.forEach(hintAfterErrors);
}

function packageVersion(): string {
  return (JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8")) as { version: string }).version;
}

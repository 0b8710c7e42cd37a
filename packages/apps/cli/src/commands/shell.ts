import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addShell(program: Command, context: ProgramContext): void {
  program
    .command("shell <node> [command...]")
    .summary("open a root shell on a node, or run a command there")
    .description(
      "Open a root shell on a node, or run a command there. Changes to /etc, /usr and /opt stay on the node. " +
        "Other directories, such as /home, are the node's own unless the lab was started with --no-isolate-nodes.",
    )
    .passThroughOptions()
    .action(async (node: string, command: string[]) => {
      const { shell } = await import("../actions/shell.js");
      process.exitCode = await shell(node, command[0] === "--" ? command.slice(1) : command, { state: context.state() });
    });
}

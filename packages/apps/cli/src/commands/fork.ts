import { stateOfName } from "@lenj/lab/drivers";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addFork(program: Command, context: ProgramContext): void {
  program
    .command("fork <snapshot>")
    .summary("create a second lab from a snapshot")
    .description("Create and start a second lab from a snapshot. The original lab is not changed. Requires --state or --name.")
    .option("--state <directory>", "state directory of the new lab")
    .option("--name <name>", "name of the new lab")
    .action(async (name: string, options: { state?: string; name?: string }) => {
      const target = options.name === undefined ? options.state : stateOfName(options.name);
      if (target === undefined) throw new Error("Cannot fork: specify the new lab with --state DIRECTORY or --name NAME.");
      await (await import("../actions/snapshot.js")).fork(name, { state: context.state(), target });
    });
}

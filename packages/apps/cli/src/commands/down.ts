import { quoteIfNeeded } from "@lenj/lab";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addDown(program: Command, context: ProgramContext): void {
  program
    .command("down")
    .summary("stop the lab")
    .description("Stop all processes of the lab. Its state is kept for the next `lenj up`, unless you use --purge.")
    .option("--purge", "also delete the lab's state, with everything on its nodes and volumes; your own files beside it are kept", false)
    .action(async (options: { purge: boolean }) => {
      const parent = context.parentState();
      if (options.purge && parent !== undefined) {
        const path = quoteIfNeeded(parent);
        throw new Error(`This directory has no lab. To delete the lab of a parent directory, run \`lenj --state ${path} down --purge\`.`);
      }
      const { down } = await import("../actions/down.js");
      await down({ state: context.state(), ...options });
    });
}

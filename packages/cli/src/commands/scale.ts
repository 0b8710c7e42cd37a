import type { Command } from "commander";
import { parseNodeCount } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addScale(program: Command, context: ProgramContext): void {
  program
    .command("scale")
    .summary("change the number of nodes of the running lab")
    .description("Change the number of real nodes of the running lab. Nodes are drained before they are removed.")
    .argument("<resource>", "what to scale; must be `nodes`")
    .argument("<number>", "desired number of nodes, up to 250", parseNodeCount)
    .action(async (resource: string, number: number) => {
      if (resource !== "nodes") throw new Error(`Cannot scale ${JSON.stringify(resource)}: must be nodes`);
      process.stdout.write("Starting new nodes and draining removed ones (a few seconds)\n");
      await context.change((lab) => lab.scale(number));
    });
}

import type { Change, LabClient } from "@lenj/lab";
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
      const scale = async (lab: LabClient): Promise<Change | readonly Change[]> => {
        const done = new AbortController();
        const reports = printDrains(lab, done.signal).catch(() => {}); // The call below reports a lab that has gone.
        try {
          return await lab.scale(number);
        } finally {
          done.abort();
          await reports;
        }
      };
      await context.exclusively(() => context.change(scale));
    });
}

async function printDrains(lab: LabClient, signal: AbortSignal): Promise<void> {
  for await (const { code, subject, text } of lab.events({ follow: true, signal }))
    if (code === "node-draining") process.stdout.write(`${subject} ${text}\n`);
}

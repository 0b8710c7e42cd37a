import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addEvents(program: Command, context: ProgramContext): void {
  program
    .command("events")
    .description("show the lab's event log: injected faults, process exits and restarts")
    .option("-f, --follow", "keep printing new events", false)
    .option("--tail <lines>", "number of recent lines to show; -1 shows all", "-1")
    .action(async (options: { follow: boolean; tail: string }) => {
      const { events } = await import("../actions/logs.js");
      await events({ state: context.state(), ...options });
    });
}

import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addStatus(program: Command, context: ProgramContext): void {
  program
    .command("status")
    .description("show the lab's processes, store replicas, nodes and active faults")
    .option("-o, --output <format>", "output format: text or json", "text")
    .option("-w, --watch", "refresh every second until Ctrl-C", false)
    .action(async (options: { output: string; watch: boolean }) => {
      const { status } = await import("../actions/status.js");
      await status({ state: context.state(), ...options });
    });
}

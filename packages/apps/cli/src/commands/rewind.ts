import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addRewind(program: Command, context: ProgramContext): void {
  program
    .command("rewind <snapshot>")
    .summary("restore the lab from a snapshot")
    .description("Restore the lab from a snapshot, discarding all changes since. The lab's processes and pods restart.")
    .action(async (name: string) => (await import("../actions/snapshot.js")).rewind(name, { state: context.state() }));
}

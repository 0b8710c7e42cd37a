import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addDoctor(program: Command, context: ProgramContext): void {
  program
    .command("doctor")
    .summary("check what this host supports, and print how to add what it lacks")
    .description(
      "Try each feature that labs use, and print the fix for each one that is missing. Nothing is installed. " +
        "The exit code is 1 if no backend can run containers on this host.",
    )
    .action(async () => {
      const { doctor } = await import("../actions/doctor.js");
      process.exitCode = await doctor({ state: context.state() });
    });
}

import type { Command } from "commander";
import { parseSeconds } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addDoctor(program: Command, context: ProgramContext): void {
  program
    .command("doctor")
    .summary("check what this host supports, and whether a pod works in the running lab")
    .description(
      "Try each feature that labs use, and print the fix for each one that is missing. Nothing is installed. " +
        "If the lab is running, also run one pod in its namespace default, report the stage at which it fails, and delete it. " +
        "The exit code is 1 if no backend can run containers on this host, or if that pod fails.",
    )
    .option("--timeout <duration>", "how long the pod may take, such as 30s (default: 1m)", parseSeconds)
    .action(async ({ timeout = 60 }: { readonly timeout?: number }) => {
      const { doctor } = await import("../actions/doctor.js");
      process.exitCode = await doctor({ state: context.state(), timeoutMs: timeout * 1_000 });
    });
}

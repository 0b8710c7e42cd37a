import { describeKubectlBuilds } from "@lenj/lab";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addKubectl(program: Command, context: ProgramContext): void {
  program
    .command("kubectl [args...]")
    .summary("run kubectl against the lab")
    .description(
      "Run the kubectl on your PATH against the lab. If there is none, kubectl is downloaded once per lab " +
        `and checked against a pinned SHA-256 checksum before every run. Available builds: ${describeKubectlBuilds()}.`,
    )
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (args: string[]) => {
      const { kubectl } = await import("../actions/kubectl.js");
      process.exitCode = await kubectl(args, { state: context.state() });
    });
}

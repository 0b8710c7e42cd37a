import type { BackendName } from "@lenj/lab/api/control";
import { type Command, Option } from "commander";
import { collect, parseCount } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addExperiment(program: Command, context: ProgramContext): void {
  program
    .command("experiment")
    .description("run chaos experiments: faults, load and expectations from a file")
    .command("run")
    .summary("run an experiment on the lab")
    .description("Run an experiment on the lab. Exits with 0 for PASSED, 1 for FAILED or an error, and 2 for INCONCLUSIVE.")
    .argument("<file>", "experiment file (YAML)")
    .addOption(
      new Option(
        "--backend <name>",
        "in-process starts a cluster with three fake nodes for this run, and needs no lab and no root (default: the lab's backend)",
      ).choices(["namespaces", "process", "compose", "in-process"] satisfies BackendName[]),
    )
    .option(
      "--seed <number>",
      "seed for random faults and targets; the same seed repeats the choices (default: the file's, or random)",
      parseCount,
    )
    .option("--report <file>", "write a report in the format of the extension: .html, .json, .xml (JUnit) or .txt. Repeatable", collect)
    .action(async (file: string, options: { backend?: BackendName; seed?: number; report?: string[] }) => {
      const { runExperimentFile } = await import("../actions/experiment.js");
      process.exitCode = await runExperimentFile(file, { state: context.state(), report: [], ...options });
    });
}

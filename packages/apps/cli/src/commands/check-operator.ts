import { messageOf } from "@lenj/base";
import { injectableFaults } from "@lenj/operator-check/result";
import type { Command } from "commander";
import type { CheckOptions } from "../actions/check-operator.js";
import { collect, oneOf, parseCount, parseMilliseconds } from "../arguments.js";
import type { ProgramContext } from "./context.js";

const cannotCheck = 2;

/** Exit code 1 means findings, so every error, and any end before the verdict, must give another. */
async function exitWith(action: () => Promise<number | void>): Promise<void> {
  process.exitCode = cannotCheck;
  try {
    process.exitCode = (await action()) ?? 0;
  } catch (error) {
    process.stderr.write(`lenj: ${messageOf(error)}\n`);
  }
}

export function addCheckOperator(program: Command, context: ProgramContext): void {
  const command = program
    .command("check-operator")
    .summary("find bugs in an operator by injecting faults")
    .description(
      "Run an unmodified operator through the steps of a check file, once for each fault, and compare the outcomes with runs without faults. Exits with 0 if nothing was found, 1 with findings or missing permissions, and 2 if it could not check or a plan is undecided.",
    )
    .argument("<file>", "check file (YAML)")
    .option("--budget <duration>", "start plans for this long, the most promising first (default: run all plans)", parseMilliseconds)
    .option(
      "--jobs <number>",
      "parallel runs (default: three for each CPU on Linux, two elsewhere, and at most one for each GiB of memory)",
      parseCount,
    )
    .option("--faults <kinds>", `inject only these faults, separated by commas: ${injectableFaults.join(", ")}`, (text) =>
      text.split(",").map(oneOf(...injectableFaults)),
    )
    .option("--replay <plan>", "run only the plan with this ID")
    .option("--list", "print the plans in their order, without running them")
    .option("--lab", "use the running lab and its real pods, one run at a time (default: in-process clusters with fake pods)")
    .option("--report <file>", "write a report in the format of the extension: .html, .json, .xml (JUnit) or .txt. Repeatable", collect)
    .option("--baseline <file>", "do not fail for the findings and symptoms that this JSON file lists; you can edit their comments")
    .option("--update-baseline", "add new findings and symptoms to the baseline file, and remove those whose plan now passes")
    .option("--fail-on-missing-permissions", "fail if the operator's role does not allow one of its requests (default)")
    .option("--no-fail-on-missing-permissions", "only list those requests")
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : cannotCheck))
    .action((file: string, { lab, ...options }: Omit<CheckOptions, "lab"> & { lab?: true }) =>
      exitWith(async () => (await import("../actions/check-operator.js")).checkOperator(file, { ...options, lab: lab && context.state() })),
    );
  command
    .command("init")
    .description("write a first check file from a kubebuilder project or a Helm chart")
    .argument("[source]", "directory of the project or chart", ".")
    .option("--output <file>", "file to write", "check.yaml")
    .action((source: string, options: { output: string }) =>
      exitWith(async () => (await import("../actions/check-operator-init.js")).initCheck(source, options)),
    );
}

import { messageOf } from "@lenj/base";
import type { Isolation, Model } from "@lenj/consistency";
import type { BackendName } from "@lenj/lab";
import { type Command, Option } from "commander";
import type { SuiteOptions } from "../actions/experiment-suite.js";
import { collect, parseCount, parseMilliseconds } from "../arguments.js";
import { exitCodes, InterruptedError } from "../exit-codes.js";
import type { ProgramContext } from "./context.js";

const reportHelp = "write a report in the format of the extension: .html, .json, .xml (JUnit) or .txt. Repeatable";
const runHelp = "saved run (default: the lab's latest)";
const files = () => import("../actions/experiment-files.js");

/** Sets the exit code. */
async function conclude(work: () => Promise<number>): Promise<void> {
  process.exitCode = await work().catch((error: unknown) => {
    process.stderr.write(`lenj: ${messageOf(error)}\n`);
    return error instanceof InterruptedError ? exitCodes.INCONCLUSIVE : exitCodes.ERROR;
  });
}

const outputHelp = "file for the smaller experiment (default: NAME.shrunk.yaml beside the experiment)";
const triesHelp = "attempts for each schedule, for failures that depend on timing";
const backendOption = (): Option =>
  new Option(
    "--backend <name>",
    "in-process starts a cluster with three fake nodes for this run, and needs no lab and no root (default: the lab's backend)",
  ).choices(["namespaces", "process", "compose", "in-process"] satisfies BackendName[]);

interface ShrinkFlags {
  readonly tries: number;
  readonly report?: string[];
  readonly output?: string;
}

export function addExperiment(program: Command, context: ProgramContext): void {
  const experiment = program.command("experiment").description("run chaos experiments: faults, load and expectations from a file");
  // The subcommands inherit this.
  experiment.exitOverride(({ exitCode }) => process.exit(exitCode && exitCodes.ERROR));
  addRun(experiment, context);
  addSuite(experiment, context);
  addExplore(experiment, context);
  addFileCommands(experiment, program);
  addSavedRunCommands(experiment, context);
}

function addRun(experiment: Command, context: ProgramContext): void {
  experiment
    .command("run")
    .summary("run an experiment on the lab")
    .description(
      "Run an experiment on the lab. Exits with 0 for PASSED, 1 for FAILED, 2 for INCONCLUSIVE, and 3 for an error in the file or the set-up.",
    )
    .argument("<file>", "experiment file (YAML)")
    .addOption(backendOption())
    .option(
      "--seed <number>",
      "seed for random faults and targets; the same seed repeats the choices (default: the file's, or random)",
      parseCount,
    )
    .option("--report <file>", reportHelp, collect)
    .option("--save <file>", "save the run in this file, as well as under runs/ in the lab's state directory")
    .action(async (file: string, options: { backend?: BackendName; seed?: number; report?: string[]; save?: string }) => {
      const { runExperimentFile } = await import("../actions/experiment.js");
      await conclude(async () => runExperimentFile(file, { state: context.state(), ...options }));
    });
}

function addSuite(experiment: Command, context: ProgramContext): void {
  experiment
    .command("suite")
    .summary("run each setting of a file under each fault, and print one table")
    .description(
      "Run each setting of a suite under each of its faults, and print a table of failover times, lost commits and time with two primaries. The runs use a temporary fork of the lab. The exit code is that of `run` for the worst verdict.",
    )
    .argument("<file>", "suite file (YAML)")
    .option("--set <name=value>", "replace a variable, or keep one value of the matrix. Repeatable", collect)
    .option("--fault <name>", "run only this fault. Repeatable", collect)
    .option("--repeat <number>", "runs of each setting and fault (default: the file's, or 1)", parseCount)
    .option(
      "--in-place",
      "run on the lab itself, without a snapshot, as upstream and Compose labs must. Each run starts from what the last one left",
    )
    .option("--output <directory>", "for the table and each run's report (default: NAME.runs in the working directory)")
    .option("--report <file>", reportHelp, collect)
    .action(async (file: string, options: Omit<SuiteOptions, "state">) => {
      const { runSuite } = await import("../actions/experiment-suite.js");
      await conclude(async () => runSuite(file, { state: context.state(), ...options }));
    });
}

function addExplore(experiment: Command, context: ProgramContext): void {
  experiment
    .command("explore")
    .summary("run an experiment under many seeds, and shrink the first failure")
    .description(
      "Run an experiment under one seed after another, and shrink the first failure. The runs use a temporary fork of the lab. Exits with 1 after a failure, 0 if all runs passed, 3 for an error, and 2 otherwise.",
    )
    .argument("<file>", "experiment file (YAML)")
    .addOption(
      new Option("--budget <duration>", "time after which no further seed is tried").argParser(parseMilliseconds).default(600_000, "10m"),
    )
    .option("--seed <number>", "first seed (default: the file's, or random)", parseCount)
    .option("--tries <number>", triesHelp, parseCount, 1)
    .addOption(backendOption())
    .option(
      "--report <file>",
      `${reportHelp}. It shows the smallest failed run, or else the last that did not pass, or else the last`,
      collect,
    )
    .option("--output <file>", outputHelp)
    .action(async (file: string, options: ShrinkFlags & { budget: number; seed?: number; backend?: BackendName }) => {
      const { explore } = await import("../actions/experiment-explore.js");
      await conclude(async () => explore(file, { state: context.state(), ...options }));
    });
  experiment
    .command("keep-fork", { hidden: true })
    .action(async () => (await import("../actions/fork-keeper.js")).keepFork(context.state()));
}

function addFileCommands(experiment: Command, program: Command): void {
  experiment
    .command("validate")
    .description("check experiment files and suites without a lab")
    .argument("<files...>", "experiment files (YAML)")
    .action(async (names: string[]) => {
      process.exitCode = (await files()).validate(names);
    });
  experiment
    .command("schema")
    .description("print the JSON Schema of experiment files, for editors")
    .action(async () => (await import("../actions/schema.js")).printSchema("experiment", program));
  experiment
    .command("check-history")
    .description("check a recorded history of operations for linearizability or isolation; exit codes as for `run`")
    .argument("<file>", "JSON lines, or - for standard input")
    .addOption(
      new Option("--model <name>", "what the operations act on")
        .choices(["register", "set", "counter", "queue", "list-append"] satisfies Model[])
        .default("register"),
    )
    .addOption(
      new Option("--isolation <level>", "for list-append (default: strict-serializable)").choices([
        "read-committed",
        "snapshot-isolation",
        "serializable",
        "strict-serializable",
      ] satisfies Isolation[]),
    )
    .action(async (file: string, { model, isolation }: { model: Model; isolation?: Isolation }) => {
      await conclude(async () => (await files()).checkHistoryFile(file, model, isolation));
    });
}

function addSavedRunCommands(experiment: Command, context: ProgramContext): void {
  const orLatest = async (run: string | undefined, age = 1): Promise<string> => run ?? (await files()).latestRun(context.state(), age);
  experiment
    .command("judge")
    .description("judge a saved run again; exit codes as for `run`")
    .argument("[run]", runHelp)
    .option("--expect <file>", "use the bounds of this experiment file (default: those of the run)")
    .option("--report <file>", reportHelp, collect)
    .action(async (run: string | undefined, options: { expect?: string; report?: string[] }) => {
      await conclude(async () => (await files()).judgeAgain(await orLatest(run), options));
    });
  experiment
    .command("compare")
    .description("show the figures and faults of two saved runs side by side")
    .argument("[first]", "saved run (default: the one before the lab's latest)")
    .argument("[second]", runHelp)
    .action(async (first?: string, second?: string) => (await files()).compare(await orLatest(first, 2), await orLatest(second)));
  experiment
    .command("shrink")
    .summary("find the fewest faults that repeat a failed run")
    .description(
      "Find the fewest faults that repeat a failed run, and write them as an experiment file. The attempts use a temporary fork of the lab. Exits with 2 if the failure does not repeat.",
    )
    .argument("[run]", runHelp)
    .option("--tries <number>", triesHelp, parseCount, 1)
    .option("--report <file>", `${reportHelp}. It shows the smallest failed run`, collect)
    .option("--output <file>", outputHelp)
    .action(async (run: string | undefined, options: ShrinkFlags) => {
      const { shrink } = await import("../actions/experiment-shrink.js");
      await conclude(async () => shrink(await orLatest(run), { state: context.state(), ...options }));
    });
}

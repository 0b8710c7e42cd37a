// The command tree of `lenj`. Each command is defined in the file of its name, and loads its implementation from ../actions when it runs.
import { lenjVersion } from "@lenj/base/installation";
import { Command } from "commander";
import { addCheckOperator } from "./check-operator.js";
import { addCompletion } from "./completion.js";
import { ProgramContext } from "./context.js";
import { addDashboard } from "./dashboard.js";
import { addDoctor } from "./doctor.js";
import { addDown } from "./down.js";
import { addEnv } from "./env.js";
import { addEnvtest } from "./envtest.js";
import { addEvents } from "./events.js";
import { addExamples } from "./examples.js";
import { addExperiment } from "./experiment.js";
import { addFaults } from "./faults.js";
import { addFixture } from "./fixture.js";
import { addFork } from "./fork.js";
import { addImage } from "./image.js";
import { addJoin } from "./join.js";
import { addKind } from "./kind.js";
import { addKubeconfig } from "./kubeconfig.js";
import { addKubectl } from "./kubectl.js";
import { addLearn } from "./learn.js";
import { addList } from "./list.js";
import { addLogs } from "./logs.js";
import { addPlace } from "./place.js";
import { addPlayground } from "./playground.js";
import { addRestore } from "./restore.js";
import { addRewind } from "./rewind.js";
import { addRun } from "./run.js";
import { addScale } from "./scale.js";
import { addSchema } from "./schema.js";
import { addShell } from "./shell.js";
import { addSnapshot } from "./snapshot.js";
import { addStatus } from "./status.js";
import { addStore } from "./store.js";
import { addToken } from "./token.js";
import { addUp } from "./up.js";
import { addWhy } from "./why.js";

const groups: Readonly<Record<string, readonly ((program: Command, context: ProgramContext) => void)[]>> = {
  "Lab lifecycle:": [addUp, addDown, addDoctor, addList, addScale, addToken, addJoin, addKind],
  "Inspection:": [addStatus, addDashboard, addEvents, addLogs, addWhy, addPlace],
  "Fault injection:": [addFaults, addExperiment, addCheckOperator],
  "Snapshots:": [addSnapshot, addRewind, addFork, addRestore],
  "Cluster access:": [addKubectl, addKubeconfig, addEnv, addShell, addRun, addImage, addStore],
  "Other:": [addLearn, addPlayground, addExamples, addSchema, addEnvtest, addFixture, addCompletion],
};

export function createProgram(): Command {
  const program = new Command("lenj")
    .version(lenjVersion(), "-V, --version", "print the version")
    .description(
      "Run Kubernetes clusters (labs) on this host, with real containers and fault injection.\n\n" +
        "Durations and quantities are written as in Kubernetes: 1m30s, 1.5Gi, 500m.",
    )
    .option("--state <directory>", "state directory of the lab (default: $LENJ_STATE, or .lenj here or in the nearest parent directory)")
    .option("--name <name>", "select a lab by name instead of by state directory")
    .enablePositionalOptions();
  const context = new ProgramContext(program);
  for (const [heading, commands] of Object.entries(groups)) {
    program.commandsGroup(heading);
    for (const add of commands) add(program, context);
  }
  program.helpCommand("help [command]", "show the help of a command");
  hintAfterErrors(program);
  return program;
}

const misplacedOption = /^error: unknown option '(--state|--name)['=].*/s;

/** A full page of help after an error would scroll the error out of sight. */
function hintAfterErrors(command: Command): void {
  const usage = command.createHelp().commandUsage(command);
  command.showHelpAfterError(`Usage: ${usage}\nSee \`${usage.replace(/ [[<].*/, "")} --help\`.`);
  command.configureOutput({
    outputError: (text, write) => write(text.replace(misplacedOption, "error: $1 goes before the command: lenj $1 VALUE COMMAND\n")),
  });
  command.commands.forEach(hintAfterErrors);
}

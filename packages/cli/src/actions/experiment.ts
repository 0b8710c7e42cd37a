// `lenj experiment run`: an experiment from its file to its verdict.
import { dirname, resolve } from "node:path";
import { SystemRandom } from "@lenj/base";
import { checkTargets, readLabFacts, rehearseFaults } from "@lenj/experiments/check-targets";
import { type Environment, openLabEnvironment, startInProcessEnvironment } from "@lenj/experiments/drivers/environment";
import { checkReportFile, writeReportFile } from "@lenj/experiments/drivers/report-files";
import { awaitHealthyLab, runExperiment } from "@lenj/experiments/drivers/run-experiment";
import { refuseProblems } from "@lenj/experiments/file-problems";
import { judge, type Verdict } from "@lenj/experiments/judge";
import { experimentBytesMax, parseExperiment } from "@lenj/experiments/parse-experiment";
import { formatEntry, formatText } from "@lenj/experiments/report";
import type { BackendName } from "@lenj/lab/api/control";
import { connectLab } from "@lenj/lab/api/drivers/connect";
import { readUserText } from "@lenj/lab/host/drivers/user-file";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";

export interface ExperimentOptions {
  readonly state: string;
  /** Absent: that of the lab in `state`. */
  readonly backend?: BackendName;
  /** Draws random faults and targets; absent: the file's, else any. */
  readonly seed?: number;
  /** Report files. The extension selects the form. */
  readonly report: readonly string[];
}

const exitCodes: Readonly<Record<Verdict["result"], number>> = { PASSED: 0, FAILED: 1, INCONCLUSIVE: 2 };
const interruptions = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Resolves with the exit code for the verdict. */
export async function runExperimentFile(name: string, options: ExperimentOptions): Promise<number> {
  for (const report of options.report) checkReportFile(report);
  const file = { name, text: readUserText(name, experimentBytesMax) };
  const parsed = parseExperiment(file);
  const experiment = { ...parsed, manifests: parsed.manifests.map((manifest) => resolve(dirname(name), manifest)) };
  const seed = options.seed ?? experiment.seed ?? new SystemRandom().below(2 ** 31);
  const environment = await openEnvironment(options, seed);
  const say = (text: string): void => void process.stdout.write(`${text}\n`);
  const interrupted = new AbortController();
  const onSignal = (): void => interrupted.abort(new Error("Interrupted. The lab undoes the experiment's faults."));
  for (const signal of interruptions) process.once(signal, onSignal);
  try {
    const { signal } = interrupted;
    const { lab } = environment;
    const facts = await readLabFacts(lab);
    refuseProblems(file, checkTargets(experiment, facts));
    await awaitHealthyLab(lab, signal);
    refuseProblems(file, await rehearseFaults(experiment, facts, lab));
    // A closed pipe ends the command at any moment, and that must not look like PASSED.
    process.exitCode = exitCodes.INCONCLUSIVE;
    say(`${experiment.name}: ${experiment.durationMs / 1_000} s, seed ${seed}`);
    const record = await runExperiment({ experiment, environment, seed, onEntry: (entry) => say(formatEntry(entry)), signal });
    const outcome = { experiment, record, verdict: judge(record, experiment.expect) };
    say(formatText(outcome).trimEnd());
    for (const report of options.report) writeReportFile(report, outcome);
    return exitCodes[outcome.verdict.result];
  } finally {
    for (const signal of interruptions) process.off(signal, onSignal);
    await environment.close();
  }
}

async function openEnvironment({ state, backend }: ExperimentOptions, seed: number): Promise<Environment> {
  if (backend === "in-process") return await startInProcessEnvironment(seed);
  const stored = readOwnLab(state);
  const actual = stored.config.containers === undefined ? "namespaces" : "compose";
  if (backend !== undefined && backend !== actual)
    throw new Error(`The lab in ${stored.paths.state} has the ${actual} backend, not ${backend}`);
  return await openLabEnvironment(stored, await connectLab(stored));
}

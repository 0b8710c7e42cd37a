// `lenj experiment run`: an experiment from its file to its verdict.
import { dirname, resolve } from "node:path";
import { SystemRandom } from "@lenj/base";
import { checkTargets } from "@lenj/experiments/check-targets";
import { checkReportFile, writeReportFile } from "@lenj/experiments/drivers/report-files";
import { runExperiment } from "@lenj/experiments/drivers/run-experiment";
import { refuseProblems } from "@lenj/experiments/file-problems";
import { judge, type Verdict } from "@lenj/experiments/judge";
import { experimentBytesMax, parseExperiment } from "@lenj/experiments/parse-experiment";
import { formatEntry, formatText } from "@lenj/experiments/report";
import { controlOf } from "@lenj/lab/api/drivers/control-of";
import { readUserText } from "@lenj/lab/host/drivers/user-file";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";

export interface ExperimentOptions {
  readonly state: string;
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
  const lab = readOwnLab(options.state);
  const control = await controlOf(lab);
  refuseProblems(file, checkTargets(experiment, { ...lab.config, ...(await control.look()) }));
  const seed = options.seed ?? experiment.seed ?? new SystemRandom().below(2 ** 31);
  const say = (text: string): void => void process.stdout.write(`${text}\n`);
  const interrupted = new AbortController();
  const onSignal = (): void => interrupted.abort(new Error("Interrupted. The lab undoes the experiment's faults."));
  for (const signal of interruptions) process.once(signal, onSignal);
  // A closed pipe ends the command at any moment, and that must not look like PASSED.
  process.exitCode = exitCodes.INCONCLUSIVE;
  say(`${experiment.name}: ${experiment.durationMs / 1_000} s, seed ${seed}`);
  try {
    const { signal } = interrupted;
    const record = await runExperiment({ experiment, control, seed, onEntry: (entry) => say(formatEntry(entry)), signal });
    const outcome = { experiment, record, verdict: judge(record, experiment.expect) };
    say(formatText(outcome).trimEnd());
    for (const report of options.report) writeReportFile(report, outcome);
    return exitCodes[outcome.verdict.result];
  } finally {
    for (const signal of interruptions) process.off(signal, onSignal);
  }
}

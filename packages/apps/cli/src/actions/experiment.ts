// `lenj experiment run`: an experiment from its file to its verdict.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { attempt, messageOf, SystemRandom } from "@lenj/base";
import { type Environment, openLabEnvironment, startInProcessEnvironment } from "@lenj/experiments/drivers/environment";
import { type LoadedExperiment, loadExperiment } from "@lenj/experiments/drivers/experiment-file";
import { createHostPorts } from "@lenj/experiments/drivers/host-ports";
import { checkReportFile, writeErrorReport } from "@lenj/experiments/drivers/report-files";
import { checkRunFile, judgeRun, keepRun, type SavedRun, writeRun } from "@lenj/experiments/drivers/saved-run";
import { isSuiteFile } from "@lenj/experiments/drivers/suite-file";
import { formatEntry } from "@lenj/experiments/report/report";
import { checkLab, runExperiment } from "@lenj/experiments/run/run-experiment";
import { awaitHealthy } from "@lenj/experiments/run/starting-state";
import type { BackendName } from "@lenj/lab";
import { connectLab, readOwnLab } from "@lenj/lab/drivers";
import { exitCodes, InterruptedError } from "../exit-codes.js";
import { backendOf } from "../up-options.js";
import { reportOutcome, say } from "./experiment-files.js";
import { onInterruption } from "./interruptions.js";

export interface ExperimentOptions {
  /** Of one among several attempts: the workloads that were healthy before the first. */
  readonly healthy?: ReadonlySet<string>;
  readonly state: string;
  /** Absent: that of the lab in `state`. */
  readonly backend?: BackendName;
  /** Draws random faults and targets; absent: the file's, else any. */
  readonly seed?: number;
  /** Report files. The extension selects the form. */
  readonly report?: readonly string[];
  /** A copy of the run, beside the one in the lab's state directory. */
  readonly save?: string;
}

/** Resolves with the exit code for the verdict. */
export async function runExperimentFile(name: string, options: ExperimentOptions): Promise<number> {
  const { report = [], save } = options;
  for (const file of report) checkReportFile(file);
  const startedAt = new Date().toISOString();
  // After a SIGKILL, an earlier verdict must not pass for this run's.
  for (const file of report.filter(existsSync)) writeErrorReport(file, { name, startedAt, message: "The run has not finished." });
  let loaded: LoadedExperiment | undefined;
  let interrupted: SavedRun | undefined;
  let run: SavedRun;
  try {
    if (save !== undefined) checkRunFile(save);
    if (report.some((name) => save !== undefined && resolve(name) === resolve(save)))
      throw new Error(`--save and --report both name ${save}`);
    const file = loadRunnable(name);
    loaded = file;
    run = await interruptibly((signal) => recordRun(file, options, signal, say, (partial) => (interrupted = partial)));
  } catch (error) {
    const problem = { name: loaded?.experiment.name ?? name, startedAt, message: messageOf(error) };
    if (interrupted !== undefined) saveAndReport(interrupted, options);
    else for (const file of report) writeErrorReport(file, problem);
    throw error;
  }
  return saveAndReport(run, options);
}

function loadRunnable(name: string): LoadedExperiment {
  try {
    return loadExperiment(name);
  } catch (error) {
    if (attempt(() => isSuiteFile(name)))
      throw new Error(`${messageOf(error)}\nIf ${name} is a suite, use \`lenj experiment suite\`.`, { cause: error });
    throw error;
  }
}

export function saveAndReport(run: SavedRun, { report = [], save, state }: ExperimentOptions): number {
  let failure: unknown;
  try {
    if (save !== undefined) writeRun(save, run);
    // Also beside --save, because `judge`, `compare` and `shrink` default to the lab's latest run.
    const kept = run.isInProcess ? undefined : keepRun(state, run);
    if ((save ?? kept) !== undefined) say(`\nSaved as ${save ?? kept}`);
  } catch (error) {
    // The verdict of a long run is worth printing even if the disk is full.
    failure = error;
  }
  const code = reportOutcome(judgeRun(run), report);
  if (failure !== undefined) throw failure;
  return code;
}

export async function interruptibly<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interrupted = new AbortController();
  const onSignal = (): void => interrupted.abort(new InterruptedError("Interrupted. The lab undoes the experiment's faults."));
  const stopListening = onInterruption(onSignal);
  // A closed pipe is an interruption, too, so the reports are still written.
  process.stdout.on("error", onSignal);
  process.exitCode = exitCodes.INCONCLUSIVE;
  process.once("exit", onSignal);
  try {
    return await work(interrupted.signal);
  } finally {
    stopListening();
    process.off("exit", onSignal);
  }
}

export async function recordRun(
  loaded: LoadedExperiment,
  options: ExperimentOptions,
  signal: AbortSignal,
  onLine: (text: string) => void,
  onInterrupted?: (run: SavedRun) => void,
): Promise<SavedRun> {
  const { file, experiment, directory } = loaded;
  const seed = options.seed ?? experiment.seed ?? new SystemRandom().below(2 ** 31);
  const environment = await openEnvironment(options, seed);
  try {
    const ports = createHostPorts(environment, directory);
    await checkLab(file, experiment, ports, signal);
    onLine(`${experiment.name}: ${experiment.durationMs / 1_000} s, seed ${seed}`);
    const onWait = (text: string): void => onLine(`Waiting: ${text}`);
    if (options.healthy) await awaitHealthy(options.healthy, ports, { withinMs: experiment.readyWithinMs, signal, onWait });
    const runOf = (record: SavedRun["record"]): SavedRun => ({ ...loaded, record, isInProcess: options.backend === "in-process" });
    const record = await runExperiment({
      experiment,
      ports,
      seed,
      onEntry: (entry) => onLine(formatEntry(entry)),
      onWait,
      signal,
      ...(onInterrupted && { onInterrupted: (partial: SavedRun["record"]) => onInterrupted(runOf(partial)) }),
    });
    return runOf(record);
  } finally {
    await environment.close();
  }
}

async function openEnvironment({ state, backend }: ExperimentOptions, seed: number): Promise<Environment> {
  if (backend === "in-process") return await startInProcessEnvironment(seed);
  const stored = readOwnLab(state);
  const actual = backendOf(stored.config);
  if (backend !== undefined && backend !== actual)
    throw new Error(`The lab in ${stored.paths.state} has the ${actual} backend, not ${backend}`);
  return await openLabEnvironment(stored, await connectLab(stored));
}

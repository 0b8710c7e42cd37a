// `lenj experiment shrink`: repeats a failed run with fewer and fewer faults.
import { accessSync, constants, existsSync, writeFileSync } from "node:fs";
import { dirname, join, parse, relative, resolve } from "node:path";
import { messageOf, plural } from "@lenj/base";
import { type LoadedExperiment, loadExperiment } from "@lenj/experiments/drivers/experiment-file";
import { checkReportFile, writeReportFile } from "@lenj/experiments/drivers/report-files";
import { judgeRun, readRun, type SavedRun } from "@lenj/experiments/drivers/saved-run";
import { hasLoadOrSteps } from "@lenj/experiments/file/parse-experiment";
import { abridge } from "@lenj/experiments/judge/findings";
import { formatMoment, type Outcome } from "@lenj/experiments/report/report";
import { minimize, removableFaults, withFaults } from "@lenj/experiments/shrink";
import { exitCodes } from "../exit-codes.js";
import { type Attempts, withAttempts } from "./attempts.js";
import { recordRun } from "./experiment.js";
import { say } from "./experiment-files.js";

export interface ShrinkOptions {
  readonly state: string;
  /** How often a schedule must pass before its faults count as insufficient. */
  readonly tries: number;
  readonly report?: readonly string[];
  readonly output?: string;
}

/** Before the first attempt, so that no search is in vain. Throws Error. */
export function checkOutputs(loaded: LoadedExperiment, { tries, report = [], output = freeName(loaded) }: ShrinkOptions): void {
  if (tries < 1) throw new Error("--tries must be at least 1");
  for (const file of report) checkReportFile(file);
  if (existsSync(output)) throw new Error(`${output} exists. Name another file with --output.`);
  try {
    accessSync(dirname(output), constants.W_OK);
  } catch (cause) {
    throw new Error(`Cannot write the smaller experiment into ${dirname(output)}. Name another file with --output.`, { cause });
  }
}

export function writeReports(outcome: Outcome, { report = [] }: ShrinkOptions): void {
  for (const file of report) writeReportFile(file, outcome);
}

/** What an attempt does, for those who wait for it. */
export const showProgress = (line: string): void => say(`  ${line}`);

/** Resolves with 0 if it wrote a smaller experiment, and with 2 if the failure does not repeat. */
export async function shrink(path: string, options: ShrinkOptions): Promise<number> {
  const run = readRun(path);
  const outcome = judgeRun(run);
  const { result, violations } = outcome.verdict;
  const [violation] = violations;
  if (violation === undefined) throw new Error(`Cannot shrink ${path}: its verdict is ${result}, not FAILED`);
  if (run.record.faultsInjected === 0) throw new Error(`Cannot shrink ${path}: it has no faults`);
  if (!existsSync(run.directory)) throw new Error(`Cannot shrink ${path}: its directory ${run.directory} does not exist`);
  checkOutputs(run, options);
  writeReports(outcome, options);
  return await withAttempts(run, options.state, (attempts) => search(run, violation.check, options, attempts));
}

/** Resolves as `shrink` does. */
export async function search(run: SavedRun, check: string, given: ShrinkOptions, { prepare, signal }: Attempts): Promise<number> {
  say(`Looking for the fewest faults that violate "${check}"`);
  const all = removableFaults(run.record.faults ?? []);
  const { tries, output = freeName(run) } = given;
  const options = { seed: run.record.seed, ...(run.isInProcess && { backend: "in-process" as const }) };
  let attempts = 0;
  let undecided = 0;
  let [isRepeated, isWritten] = [false, false];
  const fails = async (faults: typeof all): Promise<boolean> => {
    const text = withFaults(run.file, faults, run.experiment.durationMs);
    for (let count = 0; count < tries; count++) {
      const prepared = await prepare();
      const names = abridge(faults.map(({ name }) => name)).join("; ");
      say(`Attempt ${++attempts} has ${names || "no fault"}`);
      const outcome = judgeRun(await recordRun(loadExperiment(freeName(run), text), { ...options, ...prepared }, signal, showProgress));
      const { verdict } = outcome;
      const isSame = verdict.violations.some((violation) => violation.check === check);
      say(
        `Attempt ${attempts}, ${plural(faults.length, "fault")}: ${verdict.result}${verdict.result === "FAILED" && !isSame ? " in another way" : ""}`,
      );
      if (!isSame && verdict.inconclusive.length > 0) undecided++;
      if (!isSame) continue;
      // Written at once, so that an interruption keeps the smallest schedule so far.
      try {
        writeFileSync(output, text, { flag: isWritten ? "w" : "wx" });
        isWritten = true;
        writeReports(outcome, given);
      } catch (error) {
        say(`${messageOf(error)}. The smallest experiment so far is:\n${text}`);
      }
      isRepeated = true;
      return true;
    }
    return false;
  };
  // A file with nothing but faults is invalid without them.
  const kept = await minimize(all, async (faults) => (faults.length > 0 || hasLoadOrSteps(run.experiment)) && (await fails(faults)));
  if (!isRepeated && !(await fails(all))) {
    say("The failure did not repeat, even with all faults. It may depend on timing; try --tries 3.");
    return exitCodes.INCONCLUSIVE;
  }
  say(
    kept.length === 0
      ? "\nThe experiment fails without any fault."
      : `\nThe failure needs ${kept.length} of ${plural(all.length, "fault")}:`,
  );
  for (const { atMs, name } of kept) say(`${formatMoment(atMs)}  ${name}`);
  if (undecided > 0) say(`Fewer may be enough, because of ${plural(undecided, "inconclusive attempt")}.`);
  if (!isWritten) return exitCodes.ERROR;
  const isElsewhere = resolve(dirname(output)) !== resolve(run.directory);
  say(`Wrote ${relative(".", output)}${isElsewhere ? `. The paths in it are relative to ${run.directory}.` : ""}`);
  return 0;
}

/** Beside the experiment's file, so that its relative paths stay valid. */
function freeName({ directory, file }: LoadedExperiment): string {
  for (let number = 1; ; number++) {
    const path = join(directory, `${parse(file.name).name}.shrunk${number === 1 ? "" : `-${number}`}.yaml`);
    if (!existsSync(path)) return path;
  }
}

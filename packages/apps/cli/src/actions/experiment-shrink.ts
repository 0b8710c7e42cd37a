// `lenj experiment shrink`: repeats a failed run with fewer and fewer faults.
import { existsSync, writeFileSync } from "node:fs";
import { join, parse, relative } from "node:path";
import { plural } from "@lenj/base";
import { loadExperiment } from "@lenj/experiments/drivers/experiment-file";
import { judgeRun, readRun, type SavedRun } from "@lenj/experiments/drivers/saved-run";
import { hasLoadOrSteps } from "@lenj/experiments/file/parse-experiment";
import { formatMoment } from "@lenj/experiments/report/report";
import { minimize, removableFaults, withFaults } from "@lenj/experiments/shrink";
import { type Attempts, withAttempts } from "./attempts.js";
import { recordRun } from "./experiment.js";
import { exitCodes, say } from "./experiment-files.js";

export interface ShrinkOptions {
  readonly state: string;
  /** How often a schedule must pass before its faults count as insufficient. */
  readonly tries: number;
}

/** Resolves with 0 if it wrote a smaller experiment, and with 2 if the failure does not repeat. */
export async function shrink(path: string, options: ShrinkOptions): Promise<number> {
  const run = readRun(path);
  const {
    result,
    violations: [violation],
  } = judgeRun(run).verdict;
  if (violation === undefined) throw new Error(`Cannot shrink ${path}: its verdict is ${result}, not FAILED`);
  if (run.record.faultsInjected === 0) throw new Error(`Cannot shrink ${path}: it has no faults`);
  if (!existsSync(run.directory)) throw new Error(`Cannot shrink ${path}: its directory ${run.directory} does not exist`);
  return await withAttempts(run, options.state, (attempts) => search(run, violation.check, options, attempts));
}

/** Resolves as `shrink` does. */
export async function search(run: SavedRun, check: string, { tries }: ShrinkOptions, { prepare, signal }: Attempts): Promise<number> {
  say(`Looking for the fewest faults that violate "${check}"`);
  const all = removableFaults(run.record.faults ?? []);
  const output = freeName(run);
  const options = { seed: run.record.seed, ...(run.isInProcess && { backend: "in-process" as const }) };
  let attempts = 0;
  let undecided = 0;
  let isWritten = false;
  const fails = async (faults: typeof all): Promise<boolean> => {
    const text = withFaults(run.file, faults, run.experiment.durationMs);
    for (let count = 0; count < tries; count++) {
      const state = await prepare();
      const { verdict } = judgeRun(await recordRun(loadExperiment(output, text), { ...options, state }, signal, () => {}));
      const isSame = verdict.violations.some((violation) => violation.check === check);
      say(
        `Attempt ${++attempts}, ${plural(faults.length, "fault")}: ${verdict.result}${verdict.result === "FAILED" && !isSame ? " in another way" : ""}`,
      );
      if (!isSame && verdict.inconclusive.length > 0) undecided++;
      if (!isSame) continue;
      // Written at once, so that an interruption keeps the smallest schedule so far.
      writeFileSync(output, text, { flag: isWritten ? "w" : "wx" });
      isWritten = true;
      return true;
    }
    return false;
  };
  // A file with nothing but faults is invalid without them.
  const kept = await minimize(all, async (faults) => (faults.length > 0 || hasLoadOrSteps(run.experiment)) && (await fails(faults)));
  if (!isWritten && !(await fails(all))) {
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
  say(`Wrote ${relative(".", output)}`);
  return 0;
}

/** Beside the experiment's file, so that its relative paths stay valid. */
function freeName({ directory, file }: SavedRun): string {
  for (let number = 1; ; number++) {
    const path = join(directory, `${parse(file.name).name}.shrunk${number === 1 ? "" : `-${number}`}.yaml`);
    if (!existsSync(path)) return path;
  }
}

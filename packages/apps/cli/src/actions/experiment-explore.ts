// `lenj experiment explore`: runs an experiment under one seed after another, and shrinks the first failure.
import { plural, SystemRandom } from "@lenj/base";
import { type LoadedExperiment, loadExperiment } from "@lenj/experiments/drivers/experiment-file";
import { judgeRun, type SavedRun } from "@lenj/experiments/drivers/saved-run";
import { countGaps } from "@lenj/experiments/report/gaps";
import type { BackendName } from "@lenj/lab";
import { exitCodes } from "../exit-codes.js";
import { type Attempts, withAttempts } from "./attempts.js";
import { recordRun, saveAndReport } from "./experiment.js";
import { say } from "./experiment-files.js";
import { checkOutputs, type ShrinkOptions, search, showProgress, writeReports } from "./experiment-shrink.js";

interface ExploreOptions extends ShrinkOptions {
  readonly backend?: BackendName;
  /** In milliseconds. No run starts after it. */
  readonly budget: number;
  /** The first. */
  readonly seed?: number;
}

interface Exploration {
  readonly failed?: SavedRun;
  readonly passed: number;
  readonly undecided: number;
  /** Of each run that did not fail. */
  readonly notChecked: readonly (readonly string[])[];
}

/** Resolves with the exit code: FAILED after a failure, PASSED if every run passed, and otherwise INCONCLUSIVE. */
export async function explore(name: string, options: ExploreOptions): Promise<number> {
  const loaded = loadExperiment(name);
  checkOutputs(loaded, options);
  return await withAttempts({ ...loaded, isInProcess: options.backend === "in-process" }, options.state, async (attempts) => {
    const { failed, passed, undecided, notChecked } = await findFailure(loaded, options, attempts);
    if (failed === undefined) {
      for (const { text, runs } of countGaps(notChecked)) say(`not checked in ${plural(runs, "run")}: ${text}`);
      say(`\nNo failure in ${plural(passed + undecided, "run")}: ${passed} PASSED, ${undecided} INCONCLUSIVE`);
      return undecided === 0 ? exitCodes.PASSED : exitCodes.INCONCLUSIVE;
    }
    saveAndReport(failed, options);
    const [violation] = judgeRun(failed).verdict.violations;
    if (violation !== undefined && failed.record.faultsInjected > 0) await search(failed, violation.check, options, attempts);
    return exitCodes.FAILED;
  });
}

async function findFailure(loaded: LoadedExperiment, options: ExploreOptions, { prepare, signal }: Attempts): Promise<Exploration> {
  const startMs = performance.now();
  const firstSeed = options.seed ?? loaded.experiment.seed ?? 1 + new SystemRandom().below(2 ** 30);
  const counts = { passed: 0, undecided: 0, notChecked: [] as (readonly string[])[] };
  const shareUsed = (): number => Math.min(1, (performance.now() - startMs) / options.budget);
  for (let seed = firstSeed; seed === firstSeed || shareUsed() < 1; seed++) {
    say(`Run ${seed - firstSeed + 1}, at ${Math.floor(100 * shareUsed())}% of the budget`);
    const run = await recordRun(loaded, { ...options, ...(await prepare()), seed }, signal, showProgress);
    const outcome = judgeRun(run);
    const { result, inconclusive, notChecked } = outcome.verdict;
    say(`Seed ${seed}, ${plural(run.record.faultsInjected, "fault")}: ${result}${result === "INCONCLUSIVE" ? `: ${inconclusive[0]}` : ""}`);
    if (result === "FAILED") return { ...counts, failed: run };
    // A report that passes must not hide an earlier run that did not.
    if (counts.undecided === 0 || result === "INCONCLUSIVE") writeReports(outcome, options);
    counts[result === "PASSED" ? "passed" : "undecided"]++;
    counts.notChecked.push(notChecked);
  }
  return counts;
}

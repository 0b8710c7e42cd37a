// `lenj experiment suite`: runs each setting of a file under each of its faults, from one snapshot, and prints one table.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join, parse, relative } from "node:path";
import { messageOf } from "@lenj/base";
import { chooseReportForm, readPageStyle, writeReportFile } from "@lenj/experiments/drivers/report-files";
import { judgeRun, writeRun } from "@lenj/experiments/drivers/saved-run";
import { type LoadedSuite, loadSuite } from "@lenj/experiments/drivers/suite-file";
import { formatSuiteText, type SuiteOutcome, suiteForms } from "@lenj/experiments/suite/forms";
import { resultOfSuite, rowsOf, type SuiteRun, summarizeRun } from "@lenj/experiments/suite/table";
import { exitCodes } from "../exit-codes.js";
import { type Attempts, withAttempts } from "./attempts.js";
import { recordRun } from "./experiment.js";
import { say } from "./experiment-files.js";
import { showProgress } from "./experiment-shrink.js";

export interface SuiteOptions {
  readonly state: string;
  /** NAME=VALUE */
  readonly set?: readonly string[];
  readonly fault?: readonly string[];
  readonly repeat?: number;
  readonly report?: readonly string[];
  readonly output?: string;
  readonly inPlace?: boolean;
}

type Case = LoadedSuite["cases"][number];

/** Resolves with the exit code for the worst verdict. */
export async function runSuite(name: string, options: SuiteOptions): Promise<number> {
  const suite = loadSuite(name, Object.fromEntries((options.set ?? []).map(parseOverride)));
  const { repeat, report = [], output = freeDirectory(name) } = options;
  if (repeat !== undefined && repeat < 1) throw new Error("--repeat must be at least 1");
  const cases = selectCases(suite, options.fault);
  for (const file of report) chooseReportForm(file, suiteForms);
  if (existsSync(output) && readdirSync(output).length > 0)
    throw new Error(`${output} is not empty. Name another directory with --output.`);
  // One run of every case comes first, so that the table is whole early.
  const rounds = repeat ?? Math.max(...cases.map((one) => one.repeat));
  const queue = Array.from({ length: rounds }, (_, round) => cases.filter((one) => round < (repeat ?? one.repeat))).flat();
  const runs: SuiteRun[] = [];
  const outcome: SuiteOutcome = { name: suite.name, runs, planned: queue.length };
  const writeTables = (files: readonly string[]): void => {
    for (const file of files)
      writeFileSync(
        file,
        chooseReportForm(file, suiteForms).format(outcome, (path) => relative(dirname(file), path), readPageStyle()),
      );
  };
  // An earlier table must not pass for this one.
  writeTables(report);
  const index = join(output, "index.html");
  try {
    const { experiment } = (cases[0] as Case).loaded;
    await withAttempts(
      { experiment, isInProcess: false, isInPlace: options.inPlace, alternative: "Or run the suite on this lab, with --in-place." },
      options.state,
      async (attempts) => {
        mkdirSync(output, { recursive: true });
        for (const one of queue) {
          say(`Run ${runs.length + 1} of ${queue.length}`);
          const run = await runCase(one, join(output, String(runs.length + 1)), attempts);
          // Every other run would meet the same mistake.
          if (run.result === "ERROR" && runs.length === 0) throw new Error(run.findings.join());
          runs.push(run);
          writeTables([...report, index]);
          say(`Run ${runs.length}: ${rowsOf([run])[0]?.cells.join(" | ")}`);
          if (run.figures === undefined && run.result === "INCONCLUSIVE" && runs.length === 1)
            return say("The suite ends, because its first run tested nothing.");
        }
      },
    );
  } finally {
    if (runs.length > 0) say(`\nWrote ${index}\n\n${formatSuiteText(outcome, (path) => path).trimEnd()}`);
  }
  return exitCodes[resultOfSuite(runs, runs.length === queue.length)];
}

async function runCase({ setting, fault, loaded }: Case, path: string, { prepare, signal }: Attempts): Promise<SuiteRun> {
  const startMs = performance.now();
  const about = (): Pick<SuiteRun, "setting" | "fault" | "tookMs"> => ({ setting, fault, tookMs: Math.round(performance.now() - startMs) });
  const run = await prepare()
    .then((prepared) => recordRun(loaded, prepared, signal, showProgress))
    .catch((error: unknown) => (signal.aborted ? Promise.reject(error) : messageOf(error)));
  if (typeof run === "string") return { ...about(), result: "ERROR", findings: [run] };
  const [saved, report, outcome] = [`${path}.run`, `${path}.html`, judgeRun(run)];
  writeRun(saved, run);
  writeReportFile(report, outcome);
  return { ...about(), saved, report, ...summarizeRun(outcome) };
}

function parseOverride(pair: string): [string, string] {
  const [, name, value = ""] = /^([^=]+)=(.*)$/s.exec(pair) ?? [];
  if (name === undefined) throw new Error(`--set ${pair} must have the form NAME=VALUE`);
  return [name, value];
}

function selectCases({ cases }: LoadedSuite, faults: readonly string[] | undefined): readonly Case[] {
  const names = new Set(cases.map(({ fault }) => fault));
  const unknown = faults?.find((fault) => !names.has(fault));
  if (unknown !== undefined) throw new Error(`The suite has no fault ${unknown}. It has ${[...names].join(", ")}.`);
  return cases.filter(({ fault }) => faults?.includes(fault) ?? true);
}

function freeDirectory(file: string): string {
  for (let number = 1; ; number++) {
    const path = `${parse(file).name}.runs${number === 1 ? "" : `-${number}`}`;
    if (!existsSync(path)) return path;
  }
}

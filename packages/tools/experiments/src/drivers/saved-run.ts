// Saved runs: gzipped JSON with the experiment, its files and everything that was recorded, so that a run can be judged again anywhere.
import { accessSync, constants, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { makeDirectory, publishFile } from "@lenj/base/durable";
import { isSavedRun, namesIn } from "@lenj/lab/drivers";
import type { Expectations } from "../experiment.js";
import { judge } from "../judge/judge.js";
import { migrateFormat1, migrateFormat2 } from "../migration.js";
import type { ExperimentRecord, History } from "../record.js";
import type { Outcome } from "../report/report.js";
import type { LoadedExperiment } from "./experiment-file.js";

const kind = "LenjRun";
const format = 3;
/** A lab keeps its newest runs. */
const keptMax = 20;
const jsonBytesMax = 500 * 2 ** 20;
const searchMsMax = 60_000;

export interface SavedRun extends LoadedExperiment {
  readonly isInProcess: boolean;
  readonly record: ExperimentRecord;
}

/** Tells the search for a linearization when its time is up. */
export function startSearchClock(): () => boolean {
  const deadlineMs = performance.now() + searchMsMax;
  return () => performance.now() > deadlineMs;
}

export const judgeRun = ({ experiment, record }: SavedRun, expect: Expectations = experiment.expect): Outcome => ({
  experiment,
  record,
  verdict: judge(record, expect, startSearchClock()),
});

/** Throws Error unless the file is new, empty or a saved run, and can be written. */
export function checkRunFile(path: string): void {
  try {
    if (existsSync(path) && statSync(path).size > 0) readRun(path);
    accessSync(existsSync(path) ? path : dirname(path), constants.W_OK);
  } catch (cause) {
    throw new Error(`Cannot save the run as ${path}. ${(cause as Error).message}`, { cause });
  }
}

export function writeRun(path: string, run: SavedRun): void {
  checkRunFile(path);
  const text = JSON.stringify({ ...run, kind, format }, (_, value: unknown) => (value instanceof Map ? [...value] : value));
  // The manifests may hold Secrets.
  // biome-ignore lint/plugin: keepRun publishes its own, and the user's path may be a pipe
  writeFileSync(path, gzipSync(text), { mode: 0o600 });
}

/** Returns the path. */
export function keepRun(state: string, run: SavedRun): string {
  const path = `${state}/runs/${run.record.startedAt.replace(/[-:.Z]/g, "")}-${run.record.seed}.lenj-run`;
  makeDirectory(dirname(path));
  writeRun(`${path}.tmp`, run);
  publishFile(`${path}.tmp`, path);
  for (const old of keptRuns(state).slice(0, -keptMax)) if (old !== path) rmSync(old, { force: true });
  return path;
}

/** Oldest first. */
export const keptRuns = (state: string): string[] =>
  namesIn(`${state}/runs`)
    .filter(isSavedRun)
    .map((name) => `${state}/runs/${name}`);

export function readRun(path: string): SavedRun {
  if (!existsSync(path)) throw new Error(`Cannot read ${path}: no such file`);
  let run: (SavedRun & { kind: unknown; format: unknown }) | undefined;
  if (statSync(path).isFile()) {
    const bytes = readFileSync(path);
    try {
      run = JSON.parse((bytes[0] === 0x1f ? gunzipSync(bytes, { maxOutputLength: jsonBytesMax }) : bytes).toString());
    } catch {
      // Reported below.
    }
  }
  if (run?.kind !== kind)
    throw new Error(`${path} is not a saved run, or it is damaged. \`lenj experiment run\` prints where it saves one.`);
  if (run.format === 1) run = { ...run, ...migrateFormat1(run), format: 2 };
  if (run.format === 2) run = { ...run, record: migrateFormat2(run.experiment, run.record) };
  else if (run.format !== format) throw new Error(`${path} has format ${run.format}, which needs a newer Lenj`);
  const { history } = run.record;
  return { ...run, record: { ...run.record, ...(history && { history: withMaps(history) }) } };
}

const withMaps = ({ calls, final, ...rest }: History): History => ({
  ...rest,
  calls: new Map(calls),
  ...(final && { final: { ...final, values: new Map(final.values) } }),
});

// `lenj learn`, for the CLI and the playground.
import { readDurationMs, suggest } from "@lenj/lab";
import { resolvePath } from "@lenj/shell/files";
import type { Command, Process } from "@lenj/shell/process";
import { findUnitFile, listUnitFiles, listUnits } from "./catalog.js";
import { allPassed, formatResults } from "./checks.js";
import { parseUnit } from "./file/parse-unit.js";
import { grade } from "./grade.js";
import type { LearnHost } from "./host.js";
import { resetUnit, startUnit } from "./lifecycle.js";
import { lacksCgroups } from "./nodes.js";
import { currentUnit, type Progress, readProgress, writeProgress } from "./progress.js";
import { renderBlocks } from "./render.js";
import { Runner } from "./runner.js";
import { testUnit } from "./test-unit.js";
import { type Task, type Unit, type UnitFile, unitNameOf } from "./unit.js";
import { formatHelp, type Invocation, parseInvocation, type Verb } from "./usage.js";

const randomSeedMax = 10_000;
const testSettleMs = 15_000;
/** Text of a unit that relies on usage metrics. */
const cgroupUse = /kubectl (top|autoscale)|kind: HorizontalPodAutoscaler/;

interface Context extends Invocation, Pick<Process, "stdout" | "signal"> {
  readonly host: LearnHost;
  /** Returns undefined if there is no such file. */
  readonly readFile: (path: string) => string | undefined;
}

const actions: Record<Verb, (context: Context) => unknown> = { list, start, show, check, hint, solution, reset, test };

/** Returns the exit code. Throws Error with a message for the user. */
export const learn = async (context: Context): Promise<number> => ((await actions[context.verb](context)) === false ? 1 : 0);

/** Its arguments are those after `lenj learn`. */
export function createLearn(host: LearnHost): Command {
  return async ({ args, files, cwd, stdout, stderr, signal }) => {
    const readFile = (path: string) => (files.typeOf(resolvePath(cwd, path)) === "file" ? files.read(resolvePath(cwd, path)) : undefined);
    if (args.length === 0 || args.some((word) => ["help", "--help", "-h"].includes(word))) {
      stdout(formatHelp());
      return 0;
    }
    try {
      return await learn({ ...parseInvocation(args), host, readFile, stdout, signal });
    } catch (error) {
      signal.throwIfAborted();
      stderr(`lenj: ${(error as Error).message}\n`);
      return 1;
    }
  };
}

function list({ host, stdout }: Context): void {
  const units = listUnits(host.course);
  const current = readProgress(host.state.read())?.file.path;
  const width = Math.max(...units.map(({ name }) => name.length)) + 3;
  for (const kind of ["lesson", "incident"]) {
    stdout(`${kind.toUpperCase().padEnd(width)}TITLE\n`);
    for (const { name, title, path } of units.filter((unit) => unit.kind === kind))
      stdout(`${name.padEnd(width)}${title}${path === current ? " (started)" : ""}\n`);
    stdout("\n");
  }
  stdout("Begin with `lenj learn start NAME`.\n");
}

async function start(context: Context): Promise<void> {
  const { host, stdout, signal } = context;
  const [file, seed] = [findFile(context), seedOf(context)];
  const unit = parseUnit(file, seed);
  const previous = currentUnit(host.state.read());
  stdout(`${previous === undefined ? "Setting" : `Resetting ${previous.name}, and setting`} up ${unit.name} ...\n`);
  // Before the setup, which may take the API server down or wait for a metric.
  if (host.hasContainers && cgroupUse.test(file.text) && (await lacksCgroups(new Runner(host, unit, signal)).catch(() => false)))
    stdout(
      `Warning: this lab has no cgroups, so it does not measure CPU and memory usage, and parts of ${unit.name} ` +
        "will not work. `lenj doctor` shows how to get cgroups. `lenj playground` needs none.\n",
    );
  await startUnit(host, file, seed, signal);
  const isIncident = unit.kind === "incident";
  stdout(`Started ${unit.name}${isIncident ? ` with seed ${seed}` : ""}. kubectl now uses the namespace ${unit.namespace}.\n`);
  stdout(
    isIncident ? `\n${renderBlocks(unit.blocks)}` : "`lenj learn show` prints the lesson, and `lenj learn check` checks its exercises.\n",
  );
}

function show(context: Context): void {
  const progress = readProgress(context.host.state.read());
  const unit = context.argument === undefined ? requireCurrent(context).unit : parseUnit(findFile(context), progress?.seed ?? 1);
  context.stdout(renderBlocks(unit.blocks));
}

async function check(context: Context): Promise<boolean> {
  const { host, stdout, option } = context;
  const waitMs = option === undefined ? undefined : (readDurationMs(option) ?? -1);
  if (waitMs !== undefined && waitMs < 0) throw new Error(`Invalid --wait "${option}": must be a duration such as 30s or 2m.`);
  const { unit, progress, tasks } = requireCurrent(context);
  const runner = new Runner(host, unit, context.signal);
  const passed = new Set(progress.passed);
  for (const task of tasks) {
    const results = await grade(runner, task.checks, waitMs, (line) => stdout(`${line}\n`));
    const isPassed = allPassed(results);
    stdout(`${unit.kind === "incident" ? unit.title : task.title}: ${isPassed ? "solved" : "not solved yet"}\n${formatResults(results)}`);
    // The explanation may push the verdict out of a small terminal.
    if (isPassed && task.explanation.length > 0) stdout(`\n${renderBlocks(task.explanation)}\nSolved.\n`);
    if (isPassed) passed.add(task.number);
    else passed.delete(task.number);
  }
  // Another terminal may have changed the state during the wait.
  const latest = readProgress(host.state.read());
  if (latest?.file.path === unit.path) writeProgress(host, { ...latest, passed: [...passed] });
  return tasks.every(({ number }) => passed.has(number));
}

function hint(context: Context): void {
  const { unit, progress, next } = requireCurrent(context);
  const { hints, number } = next;
  const count = Math.min((progress.hintsShown[number] ?? 0) + 1, hints.length);
  if (unit.kind === "lesson") context.stdout(`${next.title}\n`);
  for (const [index, blocks] of hints.slice(0, count).entries())
    context.stdout(`Hint ${index + 1} of ${hints.length}: ${renderBlocks(blocks)}`);
  if (count === hints.length)
    context.stdout(`There are no more hints. \`lenj learn solution${unit.kind === "lesson" ? ` ${number}` : ""}\` prints a solution.\n`);
  writeProgress(context.host, { ...progress, hintsShown: { ...progress.hintsShown, [number]: count } });
}

function solution(context: Context): void {
  const { next } = requireCurrent(context);
  context.stdout(renderBlocks([...next.solution, ...next.explanation]));
}

async function reset({ host, stdout, signal }: Context): Promise<void> {
  const unit = await resetUnit(host, signal);
  stdout(unit === undefined ? "No lesson or incident is started.\n" : `Reset ${unit.name}. kubectl no longer uses its namespace.\n`);
}

async function test(context: Context): Promise<void> {
  const { host, stdout, signal } = context;
  const [file, seed] = [findFile(context), seedOf(context)];
  const { name } = parseUnit(file, seed);
  stdout(`Testing ${name} with seed ${seed} ...\n`);
  let skipped = 0;
  const report = (line: string, code: string): void => {
    if (code === "SKIP") skipped++;
    stdout(`${line}\n`);
  };
  await testUnit(host, file, { seed, signal, settleMs: testSettleMs, report });
  stdout(`${name} passed${skipped > 0 ? `, with ${skipped} skipped` : ""}.\n`);
}

function findFile({ host, readFile, argument = "" }: Context): UnitFile {
  if (/[./\\]/.test(argument)) {
    const text = readFile(argument);
    if (text === undefined) throw new Error(`Cannot read ${argument}: no such file.`);
    return { path: argument, text };
  }
  const names = listUnitFiles(host.course).map(({ path }) => unitNameOf(path));
  const file = findUnitFile(host.course, argument);
  if (file === undefined)
    throw new Error(`Unknown lesson or incident "${argument}".${suggest(argument, names) || " See `lenj learn list`."}`);
  return file;
}

function seedOf({ host, option }: Context): number {
  if (option === undefined) return 1 + host.random.below(randomSeedMax);
  if (!/^\d{1,9}$/.test(option)) throw new Error(`Invalid --seed "${option}": must be a whole number of up to 9 digits.`);
  return Number(option);
}

/** `tasks` are those that the argument selects, and `next` is the first unsolved one among them. */
function requireCurrent({ host, argument }: Context): { unit: Unit; progress: Progress; tasks: Task[]; next: Task } {
  const progress = readProgress(host.state.read());
  if (progress === undefined) throw new Error("No lesson or incident is started. Run `lenj learn start NAME`.");
  const unit = parseUnit(progress.file, progress.seed);
  if (!progress.isSetUp) throw new Error(`The setup of ${unit.name} did not finish. Start it again, or run \`lenj learn reset\`.`);
  const selected = unit.tasks.filter(({ number }) => argument === undefined || argument === String(number));
  if (selected.length === 0) throw new Error(`Unknown exercise "${argument}": must be a number from 1 to ${unit.tasks.length}.`);
  const tasks = selected.filter(({ isLabOnly }) => host.hasContainers || !isLabOnly);
  const next = tasks.find(({ number }) => !progress.passed.includes(number)) ?? tasks.at(-1);
  if (next === undefined) throw new Error("This exercise needs a lab with real containers.");
  return { unit, progress, tasks, next };
}

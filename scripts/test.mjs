// Builds, runs tests, and ends with "N passed, N failed, N skipped".
//
//   npm test                  The quick run (test/plan.mjs). It passes for any user and leaves nothing outside the checkout.
//   npm test e2e rollout      The named suites (unit, int, e2e, mutation), and in them the files whose paths match.
//   npm run test:full         Everything, or the same kind of selection. It installs system packages, kubectl and Compose, and a skipped test fails it.
//     --yes                   Do not ask before installing.
//     --after REPORT          Count, and do not repeat, the files that passed without a skip in a quick run's dist/test/quick.json.
//     --shard 2/3             Run the second of three parts. The first has the quick run's files.
//     --changed SECONDS       Of the slow files, run those nearest to the change (test/changes.mjs) that fit that time.
//     --since COMMIT          What the change is compared with. Default: it consists of the last four hours of commits.
//     --prepare               Only install what the suite needs.
//     --record-times          Write the files' wall and CPU times to test/times.tsv, which orders later runs.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { relative } from "node:path";
import { parseArgs } from "node:util";
import { setUp } from "./setup.mjs";
import { changedPaths, selectByChange } from "./test/changes.mjs";
import { provideCompose } from "./test/compose.mjs";
import { downloadKubectls } from "./test/kubectl.mjs";
import { endLeftovers } from "./test/leftovers.mjs";
import { auditManual } from "./test/manual.mjs";
import { isQuick as isQuickFile, quickFiles, suiteOf } from "./test/plan.mjs";
import { isSlow, needsQuiet, recordTimes, shardsOf, wallSecondsOf } from "./test/queue.mjs";
import { stopSharedLab } from "./test/shared-labs.mjs";
import { formatSummary, formatTimes, resultOf, totalOf } from "./test/summary.mjs";
import { installSystemPackages } from "./test/system-packages.mjs";
import { provideUpstream } from "./test/upstream.mjs";
import { root } from "./workspaces.mjs";

const jest = `${root}node_modules/jest/bin/jest.js`;
const reports = `${root}dist/test`;
const firstRun = "scripts/test/first-run.mjs";
const suiteNames = ["unit", "int", "e2e", "mutation"];
/** The queue decides how many of them run. Beyond this, tests would mostly compete for ports and memory. */
const workers = Math.min(2 * availableParallelism() + 1, 9);
/** The CPU time of what .ci/run does in the first shard, besides tests. */
const firstShardSeconds = 300;
/** The time of the files that are not slow. */
const shortFilesSeconds = 450;
/** Two files run at once, but a host may be slower than the one that recorded their times. */
const recordedSecondsPerSecond = 1.4;
const say = (text) => process.stdout.write(`[test] ${text}\n`);

const { values: options, positionals, shard } = readArguments();
const isQuick = !options.full && positionals.length === 0;
let interruption;
process.env.LENJ_EGRESS = "off";
const leftovers = [];

mkdirSync(reports, { recursive: true });
if (isQuick) setUpInsideCheckout();
else setUp();
if (options.full) await installSystemPackages(options.yes);
if (options.full) await downloadKubectls();
if (options.full) provideCompose();
if (options.full) provideUpstream();
if (options.prepare) process.exit();
const { results, leftOut, overBudget = [], manual } = isQuick ? await runQuick() : await runSelection();
const { passed, failed, skipped } = totalOf(results);
if (options.full && skipped > 0) say("The full suite fails because tests were skipped.");
for (const command of leftovers) say(`The run fails because a test left this process running, which was killed: ${command}`);
if (options["record-times"]) recordTimes(results.filter(({ wall }) => wall !== undefined));
writeFileSync(`${reports}/times.tsv`, formatTimes(results));
process.stdout.write(formatSummary({ results, leftOut, overBudget, manual }));
process.exitCode = failed + leftovers.length + (manual?.untested.length ?? 0) > 0 || passed === 0 || (options.full && skipped > 0) ? 1 : 0;

function readArguments() {
  try {
    const flag = { type: "boolean" };
    const text = { type: "string" };
    const parsed = parseArgs({
      options: { full: flag, yes: flag, prepare: flag, "record-times": flag, after: text, shard: text, changed: text, since: text },
      allowPositionals: true,
    });
    const [, index = 1, count = 1] = /^([1-9]\d?)\/([1-9]\d?)$/.exec(parsed.values.shard ?? "1/1") ?? [undefined, 2];
    if (Number(index) > Number(count)) throw new Error("--shard must be a part and the number of parts, as in 2/3");
    if (!/^\d+$/.test(parsed.values.changed ?? "0")) throw new Error("--changed must be a number of seconds");
    return { ...parsed, shard: { index: Number(index), count: Number(count) } };
  } catch (error) {
    say(`${error.message.split(". ")[0]}. For Jest's own options, run \`npx jest\`.`);
    process.exit(2);
  }
}

function setUpInsideCheckout() {
  const cache = `${reports}/cache`;
  process.env.npm_config_cache = `${cache}/npm`;
  process.env.BUF_CACHE_DIR = `${cache}/buf`;
  setUp();
  rmSync(cache, { recursive: true, force: true });
}

/** All suites at once: the unit tests use the CPU while the others wait. */
async function runQuick() {
  const all = listFiles([]);
  const files = quickFiles.flatMap((pattern) => {
    const matching = all.filter((path) => new RegExp(pattern).test(`/${path}`));
    if (matching.length === 0) throw new Error(`scripts/test/plan.mjs: no test file matches ${pattern}`);
    return matching;
  });
  const results = await runFiles("quick run", files, (directory) => {
    for (const name of ["home", "tmp"]) mkdirSync(`${directory}/${name}`);
    const unset = Object.keys(process.env).filter((name) => /^(XDG_|LENJ_|KUBECONFIG$|DOCKER_CONFIG$)/.test(name));
    return {
      ...Object.fromEntries(unset.map((name) => [name, undefined])),
      HOME: `${directory}/home`,
      TMPDIR: `${directory}/tmp`,
      LENJ_EGRESS: "off",
      LENJ_TEST_OFFLINE: "1",
    };
  });
  writeFileSync(`${reports}/quick.json`, JSON.stringify(results));
  return { results, leftOut: all.filter((path) => !files.includes(path)) };
}

async function runSelection() {
  const suites = positionals.filter((word) => suiteNames.includes(word));
  const patterns = positionals.filter((word) => !suites.includes(word));
  const matching = listFiles(patterns).filter((path) => suites.length === 0 || suites.includes(suiteOf(path)));
  const { overBudget, unaffected } = selectSlowFiles(matching);
  const due = matching.filter((path) => !overBudget.includes(path) && !unaffected.includes(path));
  const selected = shardsOf(due, shard.count, isQuickFile, firstShardSeconds)[shard.index - 1];
  if (selected.length === 0) say(`No test file matches: ${positionals.join(" ")}`);
  const earlier = options.after === undefined ? [] : JSON.parse(readFileSync(options.after, "utf8"));
  const results = earlier.filter(({ path, failed, skipped }) => selected.includes(path) && failed + skipped.length === 0);
  if (results.length > 0) say(`${results.length} files passed in the quick run and are not repeated`);
  const files = selected.filter((file) => !results.some(({ path }) => path === file));
  if (files.length > 0) results.push(...(await runFiles("running", files)));
  writeFileSync(`${reports}/results.json`, JSON.stringify(results));
  if (positionals.length > 0) return { results, leftOut: unaffected, overBudget };
  // The quick start is typed by test/first-run.mjs, which adds its commands to the quick run's report.
  const typed = [...results, ...earlier.filter(({ path }) => path === firstRun)];
  const notRun = [...matching, firstRun].filter((file) => !typed.some(({ path }) => path === file));
  return { results, leftOut: unaffected, overBudget, manual: auditManual(typed, notRun) };
}

function selectSlowFiles(paths) {
  if (options.changed === undefined) return { overBudget: [], unaffected: [] };
  const changed = changedPaths(options.since);
  const slow = paths.filter((path) => isSlow(path) && !isQuickFile(path));
  // No other slow file runs beside one that needs a quiet host.
  const costOf = (path) => wallSecondsOf(path) * (needsQuiet(readFileSync(`${root}${path}`, "utf8")) ? recordedSecondsPerSecond : 1);
  const selection = selectByChange(slow, changed, costOf, (options.changed - shortFilesSeconds) * recordedSecondsPerSecond);
  say(`${changed.length} changed files select ${selection.selected.length} of the ${slow.length} slow test files`);
  return selection;
}

function listFiles(patterns) {
  const listed = execFileSync(process.execPath, [jest, "--listTests", "--json", ...patterns], { cwd: root, encoding: "utf8" });
  return JSON.parse(listed).map((path) => relative(root, path));
}

/** Returns a result for every file; one that Jest did not report has failed. */
async function runFiles(title, files, environmentIn = () => ({})) {
  say(`${title}: ${files.length} files`);
  const directory = mkdtempSync(`${tmpdir()}/lenj-test-`);
  const report = `${directory}/report.json`;
  const [times, commands] = [`${directory}/times.jsonl`, `${directory}/commands.jsonl`];
  for (const file of [times, commands]) writeFileSync(file, "");
  const env = {
    ...process.env,
    ...environmentIn(directory),
    LENJ_TEST_TIMES: times,
    LENJ_TEST_COMMANDS: commands,
    LENJ_TEST_BUILT: "1",
    LENJ_E2E_STATE: directory,
    LENJ_CACHE: directory,
  };
  try {
    // Without --silent, Jest ends by repeating every path.
    const settings = [`--maxWorkers=${workers}`, `--silent=${files.length > 1}`];
    await runJest([...settings, "--json", `--outputFile=${report}`, "--runTestsByPath", ...files], env);
    const reported = existsSync(report) ? JSON.parse(readFileSync(report, "utf8")).testResults : [];
    const missing = { status: "failed", assertionResults: [] };
    const [measured, observed] = [times, commands].map((file) =>
      JSON.parse(`[${readFileSync(file, "utf8").trim().replaceAll("\n", ",")}]`),
    );
    return files.map((path) => ({
      ...observed.find((one) => relative(root, one.path) === path),
      ...measured.find((one) => one.path === path),
      ...resultOf(path, reported.find(({ name }) => relative(root, name) === path) ?? missing),
    }));
  } finally {
    for (let worker = 1; worker <= workers; worker++) await stopSharedLab(env, worker);
    leftovers.push(...(await endLeftovers(`LENJ_E2E_STATE=${directory}`)));
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    if (interruption !== undefined) process.kill(process.pid, interruption);
  }
}

/** A signal ends Jest first, so that the caller can clean up. */
async function runJest(args, env) {
  // Jest prints the JSON report to standard output, and what people read to standard error.
  const child = spawn(process.execPath, [jest, ...args], { cwd: root, stdio: ["ignore", "ignore", "inherit"], env });
  const interrupt = (signal) => {
    interruption = signal;
    child.kill(signal);
  };
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"];
  for (const signal of signals) process.on(signal, interrupt);
  await once(child, "exit");
  for (const signal of signals) process.off(signal, interrupt);
}

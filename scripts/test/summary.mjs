// What a run prints at its end. A file's result is { path, passed, failed, failures: [name and message, ...], skipped: [reason, ...],
// wall, cpu, commands }. The times are in seconds. The CPU time includes every process that the file started, and is known only on Linux.
import { stripVTControlCharacters } from "node:util";
import { suiteOf } from "./plan.mjs";

const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;
const firstWords = (message) => stripVTControlCharacters(message).replace(/\s+/g, " ").slice(0, 300);
const shortName = (path) => path.replace(/^packages\/[^/]+\/|\.test\.ts$/g, "").replace("/src/", "/");

/** From an entry of `testResults` in the report of `jest --json`. */
export function resultOf(path, { status, assertionResults: tests }) {
  const withStatus = (wanted) => tests.filter((test) => test.status === wanted);
  return {
    path,
    passed: withStatus("passed").length,
    // A file that did not load, or that failed outside its tests, counts as one failure.
    failed: withStatus("failed").length || Number(status === "failed"),
    failures: withStatus("failed").map(({ fullName, failureMessages = [] }) => `${fullName}: ${firstWords(failureMessages[0] ?? "")}`),
    // describeNeeding() and itNeeding() put the reason into the name.
    skipped: withStatus("pending").map(({ fullName }) => /\[(needs [^\]]+)\]/.exec(fullName)?.[1] ?? "no reason given"),
  };
}

export function totalOf(results) {
  const sum = (each) => results.reduce((total, result) => total + each(result), 0);
  return { passed: sum(({ passed }) => passed), failed: sum(({ failed }) => failed), skipped: sum(({ skipped }) => skipped.length) };
}

const slowestShown = 15;
const byTime = (results) => results.filter(({ wall }) => wall !== undefined).sort((a, b) => (b.cpu ?? b.wall) - (a.cpu ?? a.wall));

export const formatTimes = (results) =>
  byTime(results)
    .map(({ path, wall, cpu }) => `${path}\t${wall.toFixed(1)}\t${cpu?.toFixed(1) ?? ""}\n`)
    .join("");

/**
 * `leftOut` and `overBudget` are paths that only the full suite runs, and `manual` is the result of manual.mjs. The last line is always
 * "N passed, N failed, N skipped".
 */
export function formatSummary({ results, leftOut, overBudget, manual }) {
  const skips = results.flatMap(({ path, skipped }) => skipped.map((reason) => [reason, shortName(path)]));
  const failures = results.filter(({ failed }) => failed > 0);
  const { passed, failed, skipped } = totalOf(results);
  const seconds = (time) => `${time?.toFixed(0) ?? "?"} s`.padStart(6);
  const cpuMinutes = results.reduce((sum, { cpu = 0 }) => sum + cpu, 0) / 60;
  const sections = {
    [`Slowest, by wall and CPU time (${cpuMinutes.toFixed(1)} CPU minutes in all; every file is in dist/test/times.tsv):`]: byTime(results)
      .slice(0, results.length > 1 ? slowestShown : 0)
      .map(({ path, wall, cpu }) => `${seconds(wall)} ${seconds(cpu)}  ${shortName(path)}`),
    "Only `npm run test:full` runs:": group(leftOut.map((path) => [suiteOf(path), path.split("/")[2]])).map(
      ([suite, packages]) => `${count(packages.length, `${suite} file`)} in ${[...new Set(packages)].join(", ")}`,
    ),
    "Affected by the change, but left out for lack of time, nearest first:": overBudget.map(shortName),
    "Commands of the manual:":
      manual === undefined ? [] : [`${manual.ran.length} ran, and ${manual.leftOut.length} belong to files that were left out`],
    "The run fails because no test that passed ran these commands of the manual:": manual?.untested ?? [],
    "Skipped:": group(skips).map(([reason, files]) => `${reason}: ${count(files.length, "test")} in ${[...new Set(files)].join(", ")}`),
    "Failed:": failures.flatMap(({ path, failed, failures = [] }) => [
      `${count(failed, "test")} in ${path}`,
      ...failures.slice(0, 2).map(indent),
    ]),
  };
  const lines = Object.entries(sections).flatMap(([title, items]) => (items.length === 0 ? [] : ["", title, ...items.map(indent)]));
  return [...lines, "", `${passed} passed, ${failed} failed, ${skipped} skipped`, ""].join("\n");
}

const indent = (line) => `  ${line}`;

/** [key, value] pairs as sorted [key, values] pairs. */
function group(pairs) {
  const groups = new Map();
  for (const [key, value] of pairs.toSorted()) groups.set(key, [...(groups.get(key) ?? []), value]);
  return [...groups];
}

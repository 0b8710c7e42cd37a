// In which order test files start, how many run at once, and how they are divided among machines. Paths are relative to the checkout.
import { readFileSync, writeFileSync } from "node:fs";
import { runsInVirtualTime, suiteOf } from "./plan.mjs";

const timesFile = new URL("times.tsv", import.meta.url);
const recordedSecondsMin = 5;
/** For a file without a record. */
const usualTimes = {
  unit: { wall: 0.3, cpu: 0.3 },
  int: { wall: 2, cpu: 1 },
  e2e: { wall: 5, cpu: 4 },
  mutation: { wall: 5, cpu: 5 },
  kernel: { wall: 5, cpu: 5 },
};
/** At 1.3, a store missed the deadlines of an experiment, and every file took more CPU time. */
const loadPerCPU = 1.1;
/** A lab works in bursts, and must not wait for a CPU then. */
const e2eWeightMin = 0.85;
/** What may run beside a file that needs a quiet host: one test that mostly waits. */
const weightMin = 0.3;
/** Labs often wait, as for a lease. A file that uses those gaps must end soon after the gap does. */
const fillerSecondsMax = 40;
/** An idle lab also takes CPU time, so only these workers have a shared one. */
const sharedLabWorkers = 2;

const [comment, ...lines] = readFileSync(timesFile, "utf8").trim().split("\n");
const times = new Map(lines.map((line) => line.split("\t")).map(([path, wall, cpu]) => [path, { wall: Number(wall), cpu: Number(cpu) }]));
const timesOf = (path) => times.get(path) ?? usualTimes[suiteOf(path)];

export const needsQuiet = (source) => source.slice(0, 400).includes("@jest-quiet");
export const isSlow = (path) => times.has(path);
export const wallSecondsOf = (path) => timesOf(path).wall;

/** `results` replace the records of their files. */
export function recordTimes(results) {
  for (const { path, wall, cpu = wall } of results) times.set(path, { wall, cpu });
  const rows = [...times].filter(([, { wall }]) => wall >= recordedSecondsMin);
  const text = rows.map(([path, { wall, cpu }]) => `${path}\t${Math.round(wall)}\t${Math.round(cpu)}\n`).sort();
  writeFileSync(timesFile, `${comment}\n${text.join("")}`);
}

/** How many CPUs a file would keep busy by itself. Its record is from a run beside others, in which it also waited for one. */
function weightOf(path) {
  const { cpu, wall } = timesOf(path);
  return Math.min(1.1, Math.max(suiteOf(path) === "e2e" ? e2eWeightMin : weightMin, (1.5 * cpu) / wall));
}

const usesSharedLab = (file) => file.usesSharedLab;

/**
 * Hands out files, longest first, while the weights of the running ones fit the CPUs. Those that need a quiet host go first, and each has two
 * CPUs to itself. Then come those of the shared labs, so that these can stop. A file is { path, usesSharedLab, needsQuiet }.
 */
export class Queue {
  #waiting;
  #running = new Set();
  #filler;
  #loadMax;

  constructor(files, cpus) {
    this.#waiting = files.toSorted((left, right) => timesOf(right.path).wall - timesOf(left.path).wall);
    this.#loadMax = cpus * loadPerCPU;
  }

  /** Whether a waiting file could still go to the worker. Workers count from 1. */
  hasMoreFor(worker) {
    return this.#waiting.some((file) => !file.usesSharedLab || worker <= sharedLabWorkers);
  }

  get needsSharedLab() {
    return this.#waiting.some(usesSharedLab);
  }

  /** Undefined if the worker must wait for another file to end. */
  take(worker) {
    const weigh = ({ path, needsQuiet }) => (needsQuiet ? 2 * loadPerCPU - weightMin : weightOf(path));
    const sumOf = (files) => files.reduce((sum, file) => sum + weigh(file), 0);
    const running = [...this.#running, ...(this.#filler?.isBackground && !this.#needsQuiet ? [this.#filler] : [])];
    const fitsBeside = (file, others) => others.length === 0 || sumOf([file, ...others]) <= this.#loadMax + Number.EPSILON * 4;
    const quiet = this.#waiting.find(({ needsQuiet }) => needsQuiet);
    const beforeQuiet = quiet === undefined || running.some(({ needsQuiet }) => needsQuiet) ? [] : [quiet];
    const idleLabs = this.#needsQuiet ? 0 : sharedLabWorkers - running.filter(usesSharedLab).length;
    const beforeShared = this.#waiting.filter(usesSharedLab).slice(0, Math.max(0, idleLabs));
    // Other files must leave room for those that go first.
    const othersOf = (file) => (file.needsQuiet ? running : [...running, ...beforeQuiet, ...(file.usesSharedLab ? [] : beforeShared)]);
    const isShared = worker <= sharedLabWorkers && this.needsSharedLab;
    const isForWorker = (file) => file.usesSharedLab === isShared || (file.needsQuiet && !file.usesSharedLab);
    const file = this.#remove((one) => isForWorker(one) && fitsBeside(one, othersOf(one)));
    if (file !== undefined) this.#running.add(file);
    return file;
  }

  /**
   * One file more than the weights allow, for a caller that has seen an idle CPU: a short one that starts no lab. Beside a file that needs
   * a quiet host, it is a long one in virtual time, marked `isBackground`, which must get only the time that nothing else wants.
   */
  takeFiller(worker) {
    if (this.#filler !== undefined || (worker <= sharedLabWorkers && this.needsSharedLab)) return undefined;
    const isBackground = this.#needsQuiet;
    const isShort = (path) => timesOf(path).wall <= fillerSecondsMax;
    const file = this.#remove(({ path }) =>
      isBackground ? runsInVirtualTime(path) && !isShort(path) : suiteOf(path) !== "e2e" && isShort(path),
    );
    this.#filler = file && Object.assign(file, { isBackground });
    return file;
  }

  finish(file) {
    if (file === this.#filler) this.#filler = undefined;
    this.#running.delete(file);
  }

  get #needsQuiet() {
    return [...this.#running, ...this.#waiting].some(({ needsQuiet }) => needsQuiet);
  }

  #remove(isWanted) {
    const index = this.#waiting.findIndex(isWanted);
    return index < 0 ? undefined : this.#waiting.splice(index, 1)[0];
  }
}

/** Divides `paths` into `count` lists of similar CPU time. The first has every path for which `isFirst` holds, and `firstSeconds` of other work. */
export function shardsOf(paths, count, isFirst, firstSeconds) {
  const shards = Array.from({ length: count }, (_, index) => ({ paths: [], seconds: index === 0 ? firstSeconds : 0 }));
  const ordered = paths.toSorted((a, b) => Number(isFirst(b)) - Number(isFirst(a)) || timesOf(b).cpu - timesOf(a).cpu || (a < b ? -1 : 1));
  for (const path of ordered) {
    const shard = isFirst(path) ? shards[0] : shards.reduce((least, other) => (other.seconds < least.seconds ? other : least));
    shard.paths.push(path);
    shard.seconds += timesOf(path).cpu;
  }
  return shards.map((shard) => shard.paths);
}

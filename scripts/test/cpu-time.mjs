// The CPU time of a test worker, and the time that nobody uses.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { availableParallelism, cpus } from "node:os";

const ticksPerSecond = 100;
const idleSampleMs = 2_000;
/** Each sample reads a file for each process of the labs. */
const sampleMs = 6_000;

/** Calls `onSample` with the number of CPUs that were idle since the last sample. Returns the function that stops it. */
export function watchIdleCPUs(onSample) {
  const read = () => ({ atMs: performance.now(), idleMs: cpus().reduce((sum, { times }) => sum + times.idle, 0) });
  // CPUs that this process may not use are assumed to be idle.
  const foreign = cpus().length - availableParallelism();
  let before = read();
  const timer = setInterval(() => {
    const now = read();
    onSample((now.idleMs - before.idleMs) / (now.atMs - before.atMs) - foreign);
    before = now;
  }, idleSampleMs);
  return () => clearInterval(timer);
}

/** Counts all that a worker started. A lab's processes leave their parent, so the kernel does not add them up. */
export class CPUMeter {
  /** By PID: the worker, the parent, and the time of the process and of the children that it has waited for. */
  #processes = new Map();
  /** By worker: the time of processes that ended without a parent to count them. */
  #ended = new Map();
  #timer = existsSync("/proc/self/stat") ? setInterval(() => this.#sample(), sampleMs).unref() : undefined;

  /** `marker` is the variable that names the worker in the environment of its processes. */
  constructor(marker) {
    this.marker = `${marker}=`;
  }

  /** Seconds so far. Undefined without /proc. */
  read(worker) {
    if (this.#timer === undefined) return undefined;
    this.#sample();
    const live = [...this.#processes.values()].filter((one) => one.worker === worker);
    return live.reduce((sum, { ticks }) => sum + ticks, this.#ended.get(worker) ?? 0) / ticksPerSecond;
  }

  close() {
    clearInterval(this.#timer);
  }

  #sample() {
    const [before, now] = [this.#processes, new Map()];
    for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) this.#observe(pid, before, now);
    const isCounted = ({ parent }) => before.get(parent)?.worker !== undefined && (now.has(parent) || isCounted(before.get(parent)));
    for (const [pid, one] of before)
      if (one.worker !== undefined && !now.has(pid) && !isCounted(one))
        this.#ended.set(one.worker, (this.#ended.get(one.worker) ?? 0) + one.ticks);
    this.#processes = now;
  }

  #observe(pid, before, now) {
    const known = before.get(pid);
    if (known?.isSettled && known.worker === undefined) now.set(pid, known);
    if (now.has(pid)) return;
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
      const [parent, ticks] = [fields[1], fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)];
      // A lab's processes have no marker, and may be listed before their parent.
      this.#observe(parent, before, now);
      const worker = known?.worker ?? this.#workerOf(pid) ?? now.get(parent)?.worker;
      // A process may have been seen between its fork and its exec.
      now.set(pid, { worker, parent, ticks, isSettled: known !== undefined });
    } catch {
      // It has ended.
    }
  }

  #workerOf(pid) {
    try {
      const variables = readFileSync(`/proc/${pid}/environ`, "latin1").split("\0");
      return variables.find((variable) => variable.startsWith(this.marker))?.slice(this.marker.length);
    } catch {
      return undefined; // It is another user's.
    }
  }
}

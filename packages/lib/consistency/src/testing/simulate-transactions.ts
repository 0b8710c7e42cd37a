// Histories of a simulated database, whose transactions interleave step by step.
import type { Random } from "@lenj/base";
import type { Step } from "../transactions/steps.js";

export interface TransactionSimulation {
  readonly transactions: number;
  readonly processes: number;
  /** How many keys are in use at once. Each is left after `lengthMax` appends. */
  readonly keys: number;
  readonly lengthMax: number;
  /** A commit fails if another transaction has since appended to a key that it wrote, or to any that it used. */
  readonly conflicts: "none" | "writes" | "all";
  readonly unknownPercent: number;
  /** The share of snapshots and reads that are out of date, and of commits that go wrong. */
  readonly buggyPercent: number;
}

interface Running {
  readonly steps: Step[];
  readonly done: Step[];
  snapshot?: number;
}

export function simulateTransactions(shape: TransactionSimulation, random: Random): string[] {
  const lines: string[] = [];
  const lists = new Map<unknown, { element: number; commit: number }[]>();
  const running = new Map<number, Running>();
  const happens = (percent: number): boolean => random.below(100) < percent;
  let [begun, commits, elements] = [0, 0, 0];
  const plan = (): Step => {
    const key = Math.floor(elements / (shape.keys * shape.lengthMax)) * shape.keys + random.below(shape.keys);
    return happens(50) ? ["append", key, ++elements] : ["r", key, null];
  };
  const appendsOf = (steps: readonly Step[]): Extract<Step, { 0: "append" }>[] => steps.filter((step) => step[0] === "append");
  const read = (key: Step[1], { done, snapshot = 0 }: Running): Step => {
    const until = happens(shape.buggyPercent) ? random.below(commits + 1) : snapshot;
    const own = appendsOf(done).flatMap((step) => (step[1] === key ? step[2] : []));
    const seen = [...(lists.get(key) ?? []).flatMap(({ element, commit }) => (commit <= until ? element : [])), ...own];
    return ["r", key, happens(shape.buggyPercent / 8) ? seen.toSpliced(random.below(seen.length + 1), 1) : seen];
  };
  const commit = ({ done, snapshot = 0 }: Running): string => {
    const guarded = { none: [], writes: appendsOf(done), all: done }[shape.conflicts];
    const hasLost = guarded.some(([, key]) => (lists.get(key)?.at(-1)?.commit ?? 0) > snapshot);
    if (!hasLost || happens(shape.buggyPercent / 4)) {
      commits++;
      for (const [, key, element] of appendsOf(done)) {
        const list = lists.get(key) ?? [];
        const at = happens(shape.buggyPercent / 4) ? random.below(list.length + 1) : list.length;
        lists.set(key, list.toSpliced(at, 0, { element: Number(element), commit: commits }));
      }
    }
    return happens(shape.unknownPercent) ? "info" : hasLost ? "fail" : "ok";
  };
  while (begun < shape.transactions || running.size > 0) {
    const process = random.below(shape.processes);
    const one = running.get(process);
    if (one === undefined) {
      if (begun++ >= shape.transactions) continue;
      const steps = Array.from({ length: 1 + random.below(4) }, plan);
      running.set(process, { steps, done: [] });
      lines.push(JSON.stringify({ process, type: "invoke", f: "txn", value: steps }));
      continue;
    }
    one.snapshot ??= happens(shape.buggyPercent) ? random.below(commits + 1) : commits;
    const step = one.steps[one.done.length];
    if (step !== undefined) one.done.push(step[0] === "r" ? read(step[1], one) : step);
    else {
      lines.push(JSON.stringify({ process, type: commit(one), f: "txn", value: one.done }));
      running.delete(process);
    }
  }
  return lines;
}

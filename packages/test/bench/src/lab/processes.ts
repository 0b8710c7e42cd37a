// All processes of a lab, and what they hold.

import { readdirSync, readFileSync } from "node:fs";
import { attempt, getOrInsert, readProcessStat } from "@lenj/base";

/** The process itself, and all below it. */
export function familyOf(root: number): number[] {
  const children = new Map<number, number[]>();
  for (const name of readdirSync("/proc")) {
    const parent = /^\d+$/.test(name) ? readProcessStat(name)[1] : undefined;
    if (parent !== undefined) getOrInsert(children, Number(parent), () => []).push(Number(name));
  }
  const family = [root];
  for (const pid of family) family.push(...(children.get(pid) ?? []));
  return family;
}

/** Those whose command line has `text` in it. */
export function startedWith(text: string): number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && textOf(pid, "cmdline").includes(text));
}

/** Each page of memory counted once, however many share it: proportional set size. */
export function memoryOf(pids: readonly number[]): number {
  return pids.reduce((total, pid) => total + Number(/^Pss:\s+(\d+)/m.exec(textOf(pid, "smaps_rollup"))?.[1] ?? 0) * 1_024, 0);
}

/** Empty when the process is gone. */
function textOf(pid: number, file: string): string {
  return attempt(() => readFileSync(`/proc/${pid}/${file}`, "utf8")) ?? "";
}

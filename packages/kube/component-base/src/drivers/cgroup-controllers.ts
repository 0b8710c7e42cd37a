// In cgroup v2 a controller works in a group only when its parent hands it down. Source: the kernel's admin-guide/cgroup-v2.
import { readFileSync, writeFileSync } from "node:fs";
import { attempt, succeeds } from "@lenj/base";

/** Has the group at `directory` hand down what it can; returns what its children have. Never throws. */
export function handControllersDown(directory: string): string[] {
  const before = namesIn(`${directory}/cgroup.subtree_control`);
  const lacking = namesIn(`${directory}/cgroup.controllers`).filter((name) => !before.includes(name));
  if (lacking.length === 0) return before;
  const enable = (name: string): boolean => succeeds(() => writeFileSync(`${directory}/cgroup.subtree_control`, `+${name}`));
  // A group with processes of its own refuses memory. It would take cpu, and from then on no child of it could take a process.
  if (lacking.includes("memory") && !enable("memory")) return before;
  return [...before, ...lacking.filter(enable)];
}

/** None if the group is gone. */
const namesIn = (file: string): string[] => attempt(() => readFileSync(file, "utf8").match(/\S+/g)) ?? [];

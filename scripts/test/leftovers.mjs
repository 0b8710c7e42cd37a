// Finds the processes that a test run left behind, by a variable that they inherited from it. Only Linux shows that.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const exitMsMax = 15_000;

/** Kills the processes whose environment has `entry` (NAME=VALUE) and that do not exit by themselves. Returns their command lines. */
export async function endLeftovers(entry) {
  const find = () => (existsSync("/proc/self/environ") ? readdirSync("/proc") : []).filter((pid) => read(pid, "environ").includes(entry));
  const deadlineMs = performance.now() + exitMsMax;
  while (find().length > 0 && performance.now() < deadlineMs) await setTimeout(100);
  return find().map((pid) => {
    const command = read(pid, "cmdline").join(" ");
    try {
      process.kill(Number(pid), "SIGKILL");
    } catch {
      // It exited with its parent.
    }
    return command;
  });
}

/** Empty for another user's process, and for one that has exited. */
function read(pid, file) {
  try {
    return /^\d+$/.test(pid) ? readFileSync(`/proc/${pid}/${file}`, "utf8").split("\0") : [];
  } catch {
    return [];
  }
}

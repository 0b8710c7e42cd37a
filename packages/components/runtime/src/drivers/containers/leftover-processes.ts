// Kills what remains of a container that shares its PID namespace, on a node without cgroups.
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "@lenj/base";
import { isShim } from "../launcher/shim-processes.js";

const [pollMs, killMsMax] = [5, 5_000];

/** The upper directory of a container's root has its ID. Unlike the number of a mount namespace, that is never reused. */
export function containerOfProcess(pid: number): string | undefined {
  const mounts = attempt(() => readFileSync(`/proc/${pid}/mountinfo`, "utf8")) ?? "";
  return /^(?:\S+ ){4}\/ .*\/([\da-f]{64})\/upper,/m.exec(mounts)?.[1];
}

/** The shim of an exec stays, because it reports the exit of its command. */
export async function killLeftovers(containerID: string): Promise<void> {
  for (const deadlineMs = performance.now() + killMsMax; performance.now() < deadlineMs; await sleep(pollMs)) {
    const pids = readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && containerOfProcess(pid) === containerID && !isShim(pid));
    if (pids.length === 0) return;
    for (const pid of pids) attempt(() => process.kill(pid, "SIGKILL")); // It has just ended.
  }
}

// Kills what remains of a container that shares its PID namespace, on a node without cgroups.
import { readdirSync, readFileSync } from "node:fs";
import { attempt, pollUntil, SystemClock } from "@lenj/base";
import { isShim } from "../launcher/shim-processes.js";

const [pollMs, killMsMax] = [5, 5_000];

/** The upper directory of a container's root has its ID. Unlike the number of a mount namespace, that is never reused. */
export function containerOfProcess(pid: number): string | undefined {
  const mounts = attempt(() => readFileSync(`/proc/${pid}/mountinfo`, "utf8")) ?? "";
  return /^(?:\S+ ){4}\/ .*\/([\da-f]{64})\/upper,/m.exec(mounts)?.[1];
}

/** The shim of an exec stays, because it reports the exit of its command. */
export async function killLeftovers(containerID: string): Promise<void> {
  const isEmpty = (): boolean => {
    const pids = readdirSync("/proc")
      .map(Number)
      .filter((pid) => pid > 0 && containerOfProcess(pid) === containerID && !isShim(pid));

    for (const pid of pids) attempt(() => process.kill(pid, "SIGKILL")); // It has just ended.
    return pids.length === 0;
  };
  await pollUntil(isEmpty, { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: killMsMax });
}

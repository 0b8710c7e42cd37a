// A process whose disk is slow, full or broken: strace holds up or refuses what it asks of the disk. Pure.
import type { FaultParameters } from "@lenj/faults";

/** What has to be on the disk is what these wait for; logs and connections have nothing to do with them. */
const calls = "fsync,fdatasync";
const errors = { full: "ENOSPC", broken: "EIO" } as const;

/** Arguments of strace for all threads of a process that runs. */
export function planDiskFault(pid: number, { delayMs, error }: FaultParameters<"io-fault">): string[] {
  const how = [
    ...(delayMs === undefined ? [] : [`delay_enter=${delayMs * 1_000}`]),
    ...(error === undefined ? [] : [`error=${errors[error]}`]),
  ];
  return ["-f", "-qq", `--attach=${pid}`, `--trace=${calls}`, `--inject=${calls}:${how.join(":")}`];
}

/** Whether a line of strace's standard error reports a call that it delayed or failed. */
export const isHit = (line: string): boolean => /\((INJECTED|DELAYED)\)/.test(line);

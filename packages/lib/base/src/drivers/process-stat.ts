import { readFileSync } from "node:fs";
import { attempt } from "../errors.js";

/** The fields of /proc/PID/stat after the command's name, which may contain spaces: state, parent, group, … None if the process is gone. */
export function readProcessStat(pid: number | string): string[] {
  const text = attempt(() => readFileSync(`/proc/${pid}/stat`, "latin1"));
  return text?.slice(text.lastIndexOf(")") + 2).split(" ") ?? [];
}

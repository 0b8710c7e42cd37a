import { readFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";

/** See `RunPorts.readRunQueue`. Only Linux tells the present length; elsewhere, that of the last minute has to do. */
export function createRunQueueReader(): () => number {
  const { length } = cpus();
  const readOthers = (): number => Number.parseInt(readFileSync("/proc/loadavg", "utf8").split(" ")[3] ?? "", 10) - 1;
  return () => (process.platform === "linux" ? readOthers() : Number(loadavg()[0])) / length;
}

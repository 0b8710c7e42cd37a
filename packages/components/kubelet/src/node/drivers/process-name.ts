// Node agents and upstream's tests find the kubelet with `pidof kubelet` or `pgrep -x kubelet`.
import { writeFileSync } from "node:fs";
import { attempt } from "@lenj/base";

const name = "kubelet";

/** The title replaces the command line, so it repeats the arguments. It also sets the kernel's name, to its first 15 characters. */
export function nameProcess(): void {
  process.title = [name, ...process.execArgv, ...process.argv.slice(1)].join(" ");
  // biome-ignore lint/plugin: a file of the kernel
  attempt(() => writeFileSync("/proc/self/comm", name));
}

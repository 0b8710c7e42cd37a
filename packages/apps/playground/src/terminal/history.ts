// `history [COUNT]`, in the format of bash.
import type { Process } from "@lenj/shell/process";

export function printHistory(history: readonly string[], { args, stdout, stderr }: Process): number {
  if (!/^\d*$/.test(args.join(" "))) {
    stderr("Usage: history [COUNT]\n");
    return 2;
  }
  const lines = history.map((command, index) => `${String(index + 1).padStart(5)}  ${command}\n`);
  stdout(lines.slice(Math.max(0, lines.length - Number(args[0] ?? lines.length))).join(""));
  return 0;
}

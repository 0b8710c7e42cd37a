import { spawn } from "node:child_process";
import { outcomeOf } from "@lenj/base";

/**
 * Runs a program to its end. `fd` is passed on as descriptor 3; `name` stands for the command line in errors.
 * Rejects with an Error that carries the program's own words when it fails.
 */
export async function runCommand(
  program: string,
  args: readonly string[],
  options: { readonly fd?: number; readonly name?: string } = {},
): Promise<void> {
  const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe", ...(options.fd === undefined ? [] : [options.fd])] });
  const { code, stderr } = await outcomeOf(child);
  const name = options.name ?? [program, ...args].join(" ");
  if (code !== 0) throw new Error(`${name} failed with ${child.signalCode ?? `exit code ${code}`}: ${stderr.slice(0, 4_096).trim()}`);
}

import { spawn } from "node:child_process";

/** Runs a command with this process's standard streams. Resolves with its exit code, or 128 if a signal ended it. */
export function runInForeground([program = "", ...args]: readonly string[], env: NodeJS.ProcessEnv = process.env): Promise<number> {
  return new Promise((resolve, reject) => {
    spawn(program, args, { stdio: "inherit", env })
      .once("error", reject)
      .once("exit", (code) => resolve(code ?? 128));
  });
}

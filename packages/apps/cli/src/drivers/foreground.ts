import { spawn } from "node:child_process";
import { constants } from "node:os";

/** Runs a command with this process's standard streams, and passes SIGTERM on. Resolves with its exit code, as a shell reports it. */
export function runInForeground(
  [program = "", ...args]: readonly string[],
  env: NodeJS.ProcessEnv = process.env,
  input: "inherit" | "ignore" = "inherit",
): Promise<number> {
  const child = spawn(program, args, { stdio: [input, "inherit", "inherit"], env });
  const terminate = (): void => void child.kill("SIGTERM");
  process.once("SIGTERM", terminate);
  return new Promise<number>((resolve, reject) => {
    child.once("error", reject).once("exit", (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? "SIGKILL"]));
  }).finally(() => process.off("SIGTERM", terminate));
}

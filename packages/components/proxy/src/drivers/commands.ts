// nft and ip as child processes.
import { spawn } from "node:child_process";

/** Feeds `input` to a command. Rejects with its standard error when it fails. Resolves with its standard output. */
export function feed(program: string, args: readonly string[], input: string): Promise<string> {
  return startWaiting(program, args)(input);
}

/** As `feed`, started before its input is known. One that is never fed ends with this process. */
export function startWaiting(program: string, args: readonly string[]): (input: string) => Promise<string> {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"] });
  const ended = new Promise<string>((resolve, reject) => {
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
    });
    child.stdin.on("error", () => {
      // It ended without reading; its exit code tells.
    });
    child.once("error", (cause) => reject(new Error(`Cannot run ${program}: ${cause.message}`, { cause })));
    child.once("close", (code) =>
      code === 0 ? resolve(stdout) : reject(new Error(`Cannot run ${program}: exit code ${code}: ${stderr.slice(0, 2_000).trim()}`)),
    );
  });
  ended.catch(() => {}); // Who feeds it hears of that.
  return (input) => {
    child.stdin.end(input);
    return ended;
  };
}

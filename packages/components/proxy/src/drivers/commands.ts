// nft and ip as child processes.

import { spawn } from "node:child_process";
import { outcomeOf } from "@lenj/base";

/** Feeds `input` to a command. Rejects with its standard error when it fails. Resolves with its standard output. */
export function feed(program: string, args: readonly string[], input: string): Promise<string> {
  return startWaiting(program, args)(input);
}

/** As `feed`, started before its input is known. One that is never fed ends with this process. */
export function startWaiting(program: string, args: readonly string[]): (input: string) => Promise<string> {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"] });
  const fail = (why: string, options?: ErrorOptions): Promise<never> => Promise.reject(new Error(`Cannot run ${program}: ${why}`, options));
  const ended = outcomeOf(child).then(
    ({ code, stdout, stderr }) => (code === 0 ? stdout : fail(`exit code ${code}: ${stderr.slice(0, 2_000).trim()}`)),
    (cause: Error) => fail(cause.message, { cause }),
  );
  ended.catch(() => {}); // Who feeds it hears of that.
  return (input) => {
    child.stdin.end(input);
    return ended;
  };
}

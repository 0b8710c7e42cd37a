// Short-lived commands of the system (ip, nft, ...), with their words in the error when they fail.

import { spawn } from "node:child_process";
import { outcomeOf } from "@lenj/base";

export interface RunOptions {
  readonly input?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Keeps the terminal's signals from it. */
  readonly detached?: boolean;
}

/** Standard output of a command that must succeed. Rejects with its standard error otherwise. */
export async function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const result = await tryRun(program, args, options);
  if (result.code !== 0)
    throw new Error(`Cannot run ${program} ${args.slice(0, 6).join(" ")}: exit code ${result.code}: ${result.stderr.trim()}`);
  return result.stdout;
}

export interface RunResult {
  /** -1 when the program could not be started or was killed. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export const tryRun = (program: string, args: readonly string[], { env, detached, input = "" }: RunOptions = {}): Promise<RunResult> =>
  outcomeOf(spawn(program, args, { env, detached }), input).then(
    (outcome) => ({ ...outcome, code: outcome.code ?? -1 }),
    (error: Error) => ({ code: -1, stdout: "", stderr: error.message }),
  );

/** An ordinary user's PATH often lacks the directories of nft and tc. */
export const systemPath = (): string => `${process.env["PATH"] ?? "/usr/bin:/bin"}:/usr/sbin:/sbin`;

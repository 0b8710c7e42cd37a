// Without a baseline, a run injects no fault: a system that did not work before cannot show what a fault does to it.
import type { Clock } from "@lenj/base";
import { type OnWait, PermanentError, retry } from "./waiting.js";

export class NoBaselineError extends Error {}

export interface BaselineOptions {
  readonly clock: Clock;
  readonly withinMs: number;
  readonly signal: AbortSignal;
  readonly onWait?: OnWait | undefined;
}

/** Tries until `attempt` succeeds. A PermanentError is a mistake in the file or the set-up, and no want of a baseline. */
export async function awaitBaseline(
  attempt: () => Promise<void>,
  describe: (reason: string) => string,
  { clock, withinMs, signal, onWait }: BaselineOptions,
): Promise<void> {
  await retry(clock, withinMs, signal, attempt, onWait).catch((cause: Error) => {
    throw new (cause instanceof PermanentError ? Error : NoBaselineError)(describe(cause.message), { cause });
  });
}

// Tells the failure of a command in a pod from a failure to run it there. The messages are kubectl's.
import type { Check } from "../experiment.js";
import type { RunPorts } from "./ports.js";
import { TimeoutError, withTimeout } from "./waiting.js";

export class UnobservedError extends Error {}

const exitCodeOf = (message: string): string | undefined => /command terminated with exit code (\d+)/.exec(message)?.[1];
const notExecutable = /executable file not found|exec: .*(no such file or directory|permission denied)/;
const hasReachedContainer = (message: string): boolean => exitCodeOf(message) !== undefined || notExecutable.test(message);
/** Also on the host. A shell exits with 126 or 127 for a command that it cannot run. */
export const isStartFailure = (message: string): boolean =>
  /^(cannot run |exit code 12[67]\b)/.test(message) || notExecutable.test(message);
/** Whether the command itself has run and failed, and not kubectl. */
export const hasExited = (message: string, place: Check<"run">["in"]): boolean =>
  !isStartFailure(message) && (place === undefined ? message.startsWith("exit code") : hasReachedContainer(message));
const isPodDown = (message: string): boolean =>
  /pods? .*(not found|does not (exist|have a host))|container .*not (found|running)|completed pod/.test(message);
/** 128 + SIGKILL: its container has ended. */
const killedCode = "137";

/** A named pod that is down has failed its check. One pod of a workload or a selection may go while the others serve. */
export function isUnobserved(message: string, place: Check<"run">["in"]): boolean {
  const isNamed = typeof place === "string" && /^((po|pods?)\/)?[^/]+$/.test(place);
  if (hasReachedContainer(message)) return !isNamed && exitCodeOf(message) === killedCode;
  return message.startsWith("exit code") && !(isNamed && isPodDown(message));
}

/** Returns the output. Halfway to the timeout, a second command shows whether the pod can be reached at all. */
export async function runInPod(check: Check<"run">, ports: Pick<RunPorts, "run" | "clock">, signal: AbortSignal): Promise<string> {
  let isReachable = false;
  const run = (own: AbortSignal): Promise<string> => {
    const timer = ports.clock.after(check.timeoutMs / 2, () => {
      ports.run({ ...check, argv: ["true"] }, own).then(
        () => (isReachable = true),
        ({ message }: Error) => (isReachable = hasReachedContainer(message)),
      );
    });
    return ports.run(check, own).finally(() => timer.cancel());
  };
  return await withTimeout(ports.clock, check.timeoutMs, signal, run).catch((error: Error) => {
    if (error instanceof TimeoutError && !isReachable) throw new UnobservedError(`${error.message}, and the pod could not be reached`);
    throw !signal.aborted && isUnobserved(error.message, check.in) ? new UnobservedError(error.message) : error;
  });
}

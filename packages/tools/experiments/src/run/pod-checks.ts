// Tells the failure of a command in a pod from a failure to run it there. Only kubectl's own messages can show that.
import type { Check } from "../experiment.js";
import { CommandError, type RunPorts } from "./ports.js";
import { findCause, TimeoutError, withTimeout } from "./waiting.js";

export class UnobservedError extends Error {}

const endOf = (error: Error): CommandError["end"] | undefined => findCause(error, CommandError)?.end;
const exitCodeOf = (message: string): string | undefined => /command terminated with exit code (\d+)/.exec(message)?.[1];
const notExecutable = /executable file not found|exec: .*(no such file or directory|permission denied)/;
const hasReachedContainer = (message: string): boolean => exitCodeOf(message) !== undefined || notExecutable.test(message);
/** Also on the host. A shell exits with 126 or 127 for a command that it cannot run. */
export const isStartFailure = (error: Error): boolean =>
  ["not-started", 126, 127].includes(endOf(error) ?? 0) || notExecutable.test(error.message);
/** Whether the command itself has run and failed, and not kubectl. */
export const hasExited = (error: Error, place: Check<"run">["in"]): boolean =>
  !isStartFailure(error) && (place === undefined ? typeof endOf(error) === "number" : hasReachedContainer(error.message));
/** What the runtime says of a container that has died before its kubelet knows. */
const diedMeanwhile = /failed to exec in container: .*(no such process|stopped (container|state)|CONTAINER_EXITED)/;
const isPodDown = (message: string): boolean =>
  /pods? .*(not found|does not (exist|have a host))|container .*not (found|running)|completed pod/.test(message) ||
  diedMeanwhile.test(message);
/** 128 + SIGKILL: its container has ended. */
const killedCode = "137";

/** A named pod that is down has failed its check. One pod of a workload or a selection may go while the others serve. */
export function isUnobserved(error: Error, place: Check<"run">["in"]): boolean {
  const { message } = error;
  const isNamed = typeof place === "string" && /^((po|pods?)\/)?[^/]+$/.test(place);
  if (hasReachedContainer(message)) return !isNamed && exitCodeOf(message) === killedCode;
  return typeof endOf(error) === "number" && !(isNamed && isPodDown(message));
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
    if (error instanceof TimeoutError && !isReachable)
      throw new UnobservedError(`${error.message}, and the pod could not be reached`, { cause: error });
    throw !signal.aborted && isUnobserved(error, check.in) ? new UnobservedError(error.message, { cause: error }) : error;
  });
}

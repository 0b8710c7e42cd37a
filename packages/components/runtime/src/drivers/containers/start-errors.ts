// Messages for processes that could not be started. The phrases that people and tools search for are those of runc and Go's os/exec.
import { formatErrno } from "@lenj/syscalls";
import { execOfFound } from "../../core/launch/process-steps.js";
import { LaunchError } from "../launcher/launcher.js";

const enoent = 2;
const einval = 22;

/** With runc, a start has succeeded once the executable is found. If the kernel then refuses it, the process prints why and exits. */
export function refusedExecutable(error: unknown): { readonly exitCode: number; readonly output: Buffer } | undefined {
  if (!(error instanceof LaunchError && error.call.startsWith(execOfFound))) return undefined;
  const hint = error.errno === enoent ? " (the file exists, but its interpreter or dynamic loader does not)" : "";
  return { exitCode: 255, output: Buffer.from(`exec ${error.call.slice(execOfFound.length)}: ${formatErrno(error.errno)}${hint}\n`) };
}

export function describeStartError(error: unknown, command: string): string {
  if (!(error instanceof LaunchError)) return (error as Error).message;
  return `unable to start container process: ${error.call.startsWith("execve") ? "" : "error during container init: "}${describeCause(error, command)}`;
}

export function describeExecError(error: LaunchError, command: string): string {
  return `failed to exec in container: failed to start exec: OCI runtime exec failed: exec failed: unable to start container process: ${describeCause(error, command)}: unknown`;
}

function describeCause({ call, errno, message }: LaunchError, command: string): string {
  const [, source, target] = /^move_mount (\/.*) on (\/.*)$/.exec(call) ?? [];
  // move_mount says EINVAL where mount says ENOTDIR: for a file on a directory, and the reverse.
  if (source !== undefined)
    return `error mounting "${source}" to rootfs at "${target}": ${errno === einval ? "not a directory" : formatErrno(errno)}`;
  if (!call.startsWith("execve")) return message;
  const subject = `exec: ${JSON.stringify(command)}`;
  if (!command.includes("/")) return `${subject}: executable file not found in $PATH`;
  return `${subject}: ${errno === enoent ? `stat ${command}: ` : ""}${formatErrno(errno)}`;
}

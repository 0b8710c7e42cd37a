// Messages for processes that could not be started. The phrases that people and tools search for are those of runc and Go's os/exec.
import { resolve } from "node:path";
import { attempt } from "@lenj/base";
import type { ProcessSpec } from "../../core/launch/process-steps.js";
import { LayerStack } from "../images/layer-stack.js";
import { LaunchError } from "../launcher/launcher.js";

const enoent = 2;
const enoexec = 8;

/** `spec` is undefined if the start failed before the process was planned. `layers` are those of the image. */
export function describeStartError(error: unknown, spec: ProcessSpec | undefined, layers: readonly string[]): string {
  if (!(error instanceof LaunchError)) return (error as Error).message;
  const prefix = "unable to start container process";
  if (spec === undefined || !error.call.startsWith("execve")) return `${prefix}: error during container init: ${error.message}`;
  // The kernel reports a missing interpreter like a missing executable.
  const existing =
    error.errno === enoent
      ? spec.executables.find((path) => isExecutableIn(new LayerStack(layers), resolve(spec.workingDirectory, path)))
      : undefined;
  if (existing === undefined) return `${prefix}: ${describeExecError(spec.argv[0] ?? "", error)}`;
  return `${prefix}: exec ${existing}: no such file or directory (the file exists, but its interpreter or dynamic loader is not in the image)`;
}

/** Describes a failed execve of `command`. */
export function describeExecError(command: string, error: LaunchError): string {
  const reason = error.message.slice(error.message.lastIndexOf(": ") + 2);
  if (error.errno === enoent && !command.includes("/")) return `exec: ${JSON.stringify(command)}: executable file not found in $PATH`;
  return error.errno === enoexec ? `exec ${command}: ${reason}` : `exec: ${JSON.stringify(command)}: stat ${command}: ${reason}`;
}

function isExecutableIn(image: LayerStack, path: string): boolean {
  const info = attempt(() => image.find(image.resolve(path))?.stats);
  return info?.isFile() === true && (info.mode & 0o111) !== 0;
}

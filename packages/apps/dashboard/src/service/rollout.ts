// Restarts and rolls back a workload with Lenj's kubectl, so that the result is that of the command in the dialog.
import { createKubectl } from "@lenj/kubectl/kubectl";
import { MemoryFiles } from "@lenj/shell/files";
import { inputOf } from "@lenj/shell/process";
import { type Rollout, rolloutArguments } from "../model/rollout.js";
import type { ClusterAccess } from "./access.js";

/** Resolves with kubectl's report. */
export async function rollOut({ transport, clock }: ClusterAccess, rollout: Rollout, signal: AbortSignal): Promise<string> {
  let output = "";
  const write = (text: string): void => void (output += text);
  const environment = { env: {}, cwd: "/", files: new MemoryFiles(), commands: {}, stdin: inputOf(""), clock, signal };
  const code = await createKubectl({ transport })({ ...environment, args: rolloutArguments(rollout), stdout: write, stderr: write });
  if (code !== 0) throw new Error(output.trim());
  return output.trim();
}

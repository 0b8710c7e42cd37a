// pods/exec in a cluster whose nodes run no processes: a function gives the result of each command.
import { newBadRequest, queryBoolean } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { acceptCommand, exitStatus } from "@lenj/streaming";
import type { UpgradeRequest } from "../rest/exchange.js";

export type ExecScript = (
  pod: corev1.Pod,
  command: readonly string[],
  container: string,
) => { readonly stdout?: string; readonly stderr?: string; readonly exitCode?: number };

export async function serveScriptedExec(
  script: ExecScript,
  pod: corev1.Pod,
  query: URLSearchParams,
  upgrade: UpgradeRequest,
): Promise<void> {
  const has = (stream: string): boolean => queryBoolean(query, stream) === true;
  if (!["stdin", "stdout", "stderr"].some(has)) throw newBadRequest("you must specify at least 1 of stdin, stdout, stderr");
  const container = query.get("container") || (pod.spec?.containers?.[0]?.name ?? "");
  const { stdout, stderr, exitCode = 0 } = script(pod, query.getAll("command"), container);
  upgrade.announce(101);
  const streams = await acceptCommand(upgrade, { stdin: has("stdin"), stdout: has("stdout"), stderr: has("stderr"), tty: has("tty") });
  streams?.stdin?.resume();
  if (stdout) streams?.stdout?.write(stdout);
  if (stderr) streams?.stderr?.write(stderr);
  await streams?.finish(exitStatus(exitCode));
}

// A RawTransport cannot attach. Attaching therefore opens a shell through exec, and follows the log of any other command.
import { resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { nameOf } from "../api/workloads.js";
import type { Invocation } from "../cli/invocation.js";
import type { Subcommand } from "../cli/subcommand.js";
import { containerFlags, defaultContainer, execute, findPods, printLog, terminalFlags } from "./containers.js";
import { timedOut } from "./wait.js";

export const attach: Subcommand = {
  name: "attach",
  usage: "POD | TYPE/NAME",
  summary: "Show the new output of a container, or use its shell",
  flags: { ...containerFlags, ...terminalFlags },
  async run(call) {
    const [pod] = await findPods(call, call.args[0] ?? "");
    if (pod === undefined) return 1;
    if (isPodFinished(pod)) throw new Error(`cannot attach a container in a completed pod; current phase is ${pod.status?.phase}`);
    const name = call.flags.text("container") ?? defaultContainer(call, pod);
    const { containers = [], ephemeralContainers = [] } = pod.spec ?? {};
    const { stdin, command = [], args = [] } = [...containers, ...ephemeralContainers].find((one) => one.name === name) ?? {};
    const shell = stdin && shellOf(call, [...command, ...args]);
    return shell ? execute(call, pod, name, [shell]) : printLog(call, pod, name, true, 0);
  },
};

/** The shell that -i opens for this command. An image without a command is assumed to start one. */
export function shellOf({ flags }: Invocation, words: readonly string[]): string | undefined {
  return flags.is("stdin") && /^((\/\w+)*\/)?(b?a)?sh$|^$/.test(words.join(" ")) ? (words[0] ?? "sh") : undefined;
}

/** Waits for a container that was just created, and shows all its output. With `awaitsPod`, returns its exit code when the pod has finished. */
export async function attachToNew(
  call: Invocation,
  created: corev1.Pod,
  container: string,
  shell: string | undefined,
  awaitsPod = false,
): Promise<number> {
  const address = { type: resources.pods, namespace: call.namespace, name: nameOf(created) };
  const problems = new Set<string | undefined>([undefined]);
  let status: corev1.ContainerStatus | undefined;
  const waitUntil = (timeoutMs: number, isDone: () => unknown): Promise<boolean> =>
    call.api.until<corev1.Pod>(address, timeoutMs, (pod) => {
      if (pod === undefined) throw new Error(`pod ${address.name} was deleted`);
      const { containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {};
      status = [...containerStatuses, ...ephemeralContainerStatuses].find(({ name }) => name === container);
      const problem = status?.state?.waiting?.message;
      if (!problems.has(problem)) call.warn(`Warning: container ${container}: ${problem}`);
      problems.add(problem);
      return isPodFinished(pod) || Boolean(isDone());
    });
  const termination = (): corev1.ContainerStateTerminated | undefined => status?.state?.terminated ?? status?.lastState?.terminated;
  if (!(await waitUntil(call.flags.durationMs("pod-running-timeout") ?? 60_000, () => status?.state?.running ?? termination())))
    throw new Error(timedOut);
  if (shell !== undefined && status?.state?.running) return execute(call, created, container, [shell]);
  if (termination()?.reason !== "StartError") {
    if (call.flags.is("stdin") && call.io.terminal === undefined) void refuseInput(call);
    await printLog(call, created, container, true);
    if (!awaitsPod) return 0;
    await waitUntil(Number.POSITIVE_INFINITY, () => false);
  }
  const { exitCode = 1, reason = "Unknown", message } = termination() ?? {};
  if (exitCode !== 0) call.warn(`pod ${address.namespace}/${address.name} terminated (${reason})${message ? `\n${message}` : ""}`);
  return exitCode;
}

async function refuseInput(call: Invocation): Promise<void> {
  const first = await call.io.stdin[Symbol.asyncIterator]()
    .next()
    .catch(() => undefined);
  if (first?.done === false)
    call.errors.push(new Error("the built-in kubectl passes standard input only to a shell. Use kubectl exec -i."));
}

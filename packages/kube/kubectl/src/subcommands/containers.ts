// The commands that reach into containers: logs and exec.
import { delay, messageOf } from "@lenj/base";
import { isNotFound, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { pathOf, retryDelayMs } from "../api/api.js";
import { fetchTargets } from "../api/targets.js";
import { annotatedContainer, healthiestFirst, nameOf, selectedPods } from "../api/workloads.js";
import { UsageError } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { noEffect, type Subcommand, selectorFlag } from "../cli/subcommand.js";
import { timedOut } from "./wait.js";

export const containerFlags = {
  "-c, --container=NAME": "container (default: the first)",
  "--pod-running-timeout=DURATION": "how long to wait until TYPE/NAME has a pod (default 20s)",
};
export const terminalFlags = {
  "-i, --stdin": "pass standard input to the container",
  "-t, --tty": "with -i, allocate a terminal",
  "-q, --quiet": "print only the container's output",
};

export const logs: Subcommand = {
  name: "logs",
  usage: "POD | TYPE/NAME [CONTAINER]",
  summary: "Print the log of a container",
  flags: {
    ...containerFlags,
    ...selectorFlag,
    "-f, --follow": "keep printing new lines",
    "-p, --previous": "print the log from before the last restart",
    "--tail=N": "number of recent lines (default: all, or 10 with -l)",
    "--since=DURATION": "only lines newer than this",
    "--since-time=TIME": "only lines after this RFC 3339 time",
    "--limit-bytes=N": "most bytes to print",
    "--max-log-requests=N": noEffect,
    "--timestamps": "put the time before each line",
    "--prefix": "put the pod and container before each line",
    "--all-containers": "print the logs of all containers",
    "--ignore-errors": "continue if a log cannot be read",
    "--all-pods": "print the logs of all pods of TYPE/NAME",
  },
  async run(call) {
    const { flags, args } = call;
    const [subject, container = flags.text("container")] = args;
    if (subject !== undefined && flags.has("selector")) throw new UsageError("only a selector (-l) or a POD name is allowed");
    if ((subject === undefined && !flags.has("selector")) || args.length > 2)
      throw new UsageError("expected POD or TYPE/NAME, and at most one container");
    let pods = await findPods(call, subject);
    if (call.errors.length > 0) return explainMissingPod(call);
    if (pods.length === 0) call.reportNothingFound();
    if (subject !== undefined && pods.length > 1 && !flags.is("all-pods")) {
      const count = pods.length;
      pods = pods.slice(0, 1);
      call.warn(`Found ${count} pods, using pod/${pods.map(nameOf).join()}`);
    }
    const sources = pods.flatMap((pod) => {
      const names = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? []), ...(pod.spec?.ephemeralContainers ?? [])].map(
        ({ name }) => name,
      );
      if (container !== undefined && !names.includes(container))
        throw new Error(`container ${container} is not valid for pod ${nameOf(pod)}`);
      return (flags.is("all-containers") ? names : [container ?? defaultContainer(call, pod)]).map((name) => [pod, name] as const);
    });
    if (flags.is("follow")) await Promise.all(sources.map(([pod, name]) => printLog(call, pod, name, true)));
    else for (const [pod, name] of sources) await printLog(call, pod, name, false);
  },
};

export const exec: Subcommand = {
  name: "exec",
  usage: "POD | TYPE/NAME -- COMMAND [ARG...]",
  summary: "Run a command in a container",
  flags: { ...containerFlags, ...terminalFlags },
  async run(call) {
    const { flags, args } = call;
    if (args.length > 1) throw new UsageError("exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead");
    if (args.length === 0) throw new Error("pod or type/name must be specified");
    if (flags.trailing.length === 0) throw new Error("you must specify at least one command for the container");
    const [pod] = await findPods(call, args[0]);
    if (pod === undefined) return 1;
    if (isPodFinished(pod)) throw new Error(`cannot exec into a container in a completed pod; current phase is ${pod.status?.phase}`);
    const code = await execute(call, pod, flags.text("container") ?? defaultContainer(call, pod), flags.trailing);
    if (code !== 0) call.warn(`command terminated with exit code ${code}`);
    return code;
  },
};

function explainMissingPod({ errors, namespace }: Invocation): void {
  if (isNotFound(errors[0])) throw new Error(`error from server (NotFound): ${messageOf(errors.pop())} in namespace "${namespace}"`);
}

/** The pods of POD, of TYPE/NAME with the healthiest first, or of the selector. */
export async function findPods(call: Invocation, subject: string | undefined): Promise<corev1.Pod[]> {
  const args = subject === undefined ? ["pods"] : subject.includes("/") ? [subject] : ["pods", subject];
  const objects = (await fetchTargets<corev1.Pod>(call, args)).map(({ object }) => object);
  const [owner] = objects;
  if (owner === undefined || owner.kind === "Pod") return objects;
  for (let leftMs = call.flags.durationMs("pod-running-timeout") ?? 20_000; leftMs >= 0; leftMs -= retryDelayMs) {
    const pods = healthiestFirst(await selectedPods(call, owner));
    if (pods.length > 0) return pods;
    await delay(call.io.clock, retryDelayMs, call.io.signal);
  }
  throw new Error(timedOut);
}

export function defaultContainer(call: Invocation, pod: corev1.Pod): string {
  const annotated = annotatedContainer(pod);
  if (annotated !== undefined) return annotated;
  const { spec } = pod;
  const names = spec?.containers.map(({ name }) => name) ?? [];
  for (const { name } of spec?.ephemeralContainers ?? []) names.push(`${name} (ephem)`);
  for (const { name } of spec?.initContainers ?? []) names.push(`${name} (init)`);
  if (names.length > 1 && !call.flags.is("quiet")) call.warn(`Defaulted container "${names[0]}" out of: ${names.join(", ")}`);
  return names[0] ?? "";
}

export async function printLog(
  { flags, api, io }: Invocation,
  pod: corev1.Pod,
  container: string,
  follow: boolean,
  tail = flags.integer("tail") ?? (flags.has("selector") ? 10 : -1),
): Promise<void> {
  const query = {
    container,
    follow,
    previous: flags.is("previous"),
    timestamps: flags.is("timestamps"),
    tailLines: tail !== -1 && String(tail),
    sinceSeconds: Math.ceil((flags.durationMs("since") ?? 0) / 1000),
    limitBytes: flags.text("limit-bytes"),
    sinceTime: flags.text("since-time"),
  };
  const prefix = flags.is("prefix") || flags.is("all-pods") ? `[pod/${nameOf(pod)}/${container}] ` : "";
  const path = pathOf({ type: resources.pods, namespace: pod.metadata?.namespace, name: nameOf(pod), subresource: "log" }, query);
  try {
    for await (const line of api.lines(path)) io.stdout(prefix + line);
  } catch (error) {
    if (io.signal.aborted || !flags.is("ignore-errors")) throw error;
    io.stdout(`error: ${messageOf(error)}\n`);
  }
}

export async function execute(call: Invocation, pod: corev1.Pod, container: string, command: readonly string[]): Promise<number> {
  const { flags, io } = call;
  const wantsTerminal = flags.is("stdin") && flags.is("tty");
  const terminal = wantsTerminal ? io.terminal : undefined;
  if (wantsTerminal && terminal === undefined && !flags.is("quiet"))
    call.warn("Unable to use a TTY - input is not a terminal or the right kind of file");
  terminal?.setRawMode(true);
  try {
    return await call.session.transport.exec({
      namespace: pod.metadata?.namespace ?? call.namespace,
      pod: nameOf(pod),
      container,
      command,
      tty: terminal !== undefined,
      ...(flags.is("stdin") && { stdin: io.stdin }),
      stdout: io.stdout,
      stderr: io.stderr,
      headers: call.api.headers,
      signal: io.signal,
    });
  } finally {
    terminal?.setRawMode(false);
  }
}

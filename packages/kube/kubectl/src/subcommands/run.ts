// A RawTransport cannot attach. `run -i` therefore opens a shell through exec, and follows the log of any other command.
import { applyMergePatch, type JSONObject, parseJSON } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { requireType } from "../api/resource-types.js";
import { hasFinished, nameOf } from "../api/workloads.js";
import { createGenerated } from "../api/write.js";
import { UsageError } from "../cli/errors.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { type Subcommand, writeFlags } from "../cli/subcommand.js";
import { execute, printLog, terminalFlags } from "./containers.js";
import { deleteObjects } from "./delete.js";
import { timedOut } from "./wait.js";

export const run: Subcommand = {
  name: "run",
  usage: "NAME --image=IMAGE [-- ARG...]",
  summary: "Run one pod",
  flags: {
    "--image=IMAGE": "container image",
    "--image-pull-policy=POLICY": "Always, IfNotPresent or Never",
    "--command": "use the words after -- as the command instead of its arguments",
    "--env=KEY=VALUE": "environment variable; repeatable",
    "-l, --labels=KEY=VALUE,...": "labels (default run=NAME)",
    "--annotations=KEY=VALUE": "annotation; repeatable",
    "--port=N": "port that the container listens on",
    "--restart=POLICY": "Always (default), OnFailure or Never",
    "--overrides=JSON": "JSON merge patch for the pod",
    ...terminalFlags,
    "-i, --stdin": "show the output; pass standard input if the command is a shell",
    "--attach": "show the output until the container exits",
    "--rm": "with -i or --attach, delete the pod afterwards",
    "--pod-running-timeout=DURATION": "how long to wait for the container to start (default 1m)",
    ...writeFlags,
  },
  async run(call) {
    const { flags } = call;
    const [name, ...args] = call.args;
    const words = [...args, ...flags.trailing];
    const attaches = flags.is("attach", flags.is("stdin"));
    if (name === undefined) throw new UsageError("NAME is required for run");
    if (flags.is("tty") && !flags.is("stdin")) throw new UsageError("-i/--stdin is required for containers with -t/--tty=true");
    if (flags.is("rm") && !attaches) throw new UsageError("--rm should only be used for attached containers");
    if (attaches && call.dryRun)
      throw new UsageError("--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)");
    const shell = flags.is("stdin") && /^((\/\w+)*\/)?(b?a)?sh$|^$/.test(words.join(" ")) ? (words[0] ?? "sh") : undefined;
    const pod = await createGenerated(call, generatePod(call, name, words, flags.is("stdin") && (!attaches || shell !== undefined)));
    if (!attaches) return call.report(pod, "created");
    try {
      return await attach(call, pod, shell);
    } finally {
      const reference = { type: requireType(await call.types(), "pods"), namespace: call.namespace, name };
      // The container's own shell is idle and ignores SIGTERM, so a grace period would only be a delay.
      if (flags.is("rm")) await deleteObjects(call, [reference], { ignoreNotFound: true, gracePeriodSeconds: shell ? 1 : undefined });
    }
  },
};

function generatePod({ flags }: Invocation, name: string, words: string[], stdin: boolean): corev1.Pod {
  const restartPolicy = flags.choice("restart", ["Always", "OnFailure", "Never"]) ?? "Always";
  const containerPort = flags.integer("port");
  const container: corev1.Container = {
    name,
    image: flags.require("image"),
    imagePullPolicy: flags.choice("image-pull-policy", ["Always", "IfNotPresent", "Never"]),
    [flags.is("command") ? "command" : "args"]: words,
    env: Object.entries(parsePairs(flags.all("env"), "env")).map(([key, value]) => ({ name: key, value })),
    ports: containerPort === undefined ? [] : [{ containerPort }],
    stdin,
    stdinOnce: stdin,
    tty: stdin && flags.is("tty"),
  };
  const labels = flags.has("labels") ? parsePairs(flags.list("labels"), "label") : { run: name };
  const metadata = { name, labels, annotations: parsePairs(flags.all("annotations"), "annotation") };
  const pod: corev1.Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { containers: [container], dnsPolicy: "ClusterFirst", restartPolicy },
  };
  return applyMergePatch(pod as JSONObject, parseJSON(flags.text("overrides") ?? "{}") as JSONObject) as corev1.Pod;
}

async function attach(call: Invocation, created: corev1.Pod, shell: string | undefined): Promise<number> {
  const address = { type: resources.pods, namespace: call.namespace, name: nameOf(created) };
  const container = created.spec?.containers[0]?.name ?? "";
  let status: corev1.ContainerStatus | undefined;
  const waitUntil = (timeoutMs: number, isDone: () => unknown): Promise<boolean> =>
    call.api.until<corev1.Pod>(address, timeoutMs, (pod) => {
      if (pod === undefined) throw new Error(`pod ${address.name} was deleted`);
      status = pod.status?.containerStatuses?.find(({ name }) => name === container);
      return hasFinished(pod) || Boolean(isDone());
    });
  const hasStarted = (): unknown => status?.state?.running ?? status?.state?.terminated ?? status?.lastState?.terminated;
  if (!(await waitUntil(call.flags.durationMs("pod-running-timeout") ?? 60_000, hasStarted))) throw new Error(timedOut);
  if (shell !== undefined && status?.state?.running) return execute(call, created, container, [shell]);
  if (call.flags.is("stdin") && call.io.terminal === undefined) void refuseInput(call);
  await printLog(call, created, container, true);
  if (created.spec?.restartPolicy !== "Never") return 0;
  await waitUntil(Number.POSITIVE_INFINITY, () => false);
  const { exitCode = 1, reason = "Unknown" } = status?.state?.terminated ?? {};
  if (exitCode !== 0) call.warn(`pod ${address.namespace}/${address.name} terminated (${reason})`);
  return exitCode;
}

async function refuseInput(call: Invocation): Promise<void> {
  const first = await call.io.stdin[Symbol.asyncIterator]()
    .next()
    .catch(() => undefined);
  if (first?.done === false)
    call.errors.push(new Error("the built-in kubectl run passes standard input only to a shell. Use kubectl exec -i."));
}

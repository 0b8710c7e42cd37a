import { applyMergePatch, type JSONObject, parseJSON } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { requireType } from "../api/resource-types.js";
import { createGenerated } from "../api/write.js";
import { UsageError } from "../cli/errors.js";
import { parsePairs } from "../cli/flags.js";
import type { Invocation } from "../cli/invocation.js";
import { type Subcommand, saveConfigFlag, writeFlags } from "../cli/subcommand.js";
import { attachToNew, shellOf } from "./attach.js";
import { terminalFlags } from "./containers.js";
import { deleteObjects } from "./delete.js";

export const containerSpecFlags = {
  "--image=IMAGE": "container image",
  "--image-pull-policy=POLICY": "Always, IfNotPresent or Never",
  "--env=KEY=VALUE": "environment variable; repeatable",
  ...terminalFlags,
  "-i, --stdin": "show the output; pass standard input if the command is a shell",
  "--attach": "show the output until the container exits",
};

export const run: Subcommand = {
  name: "run",
  usage: "NAME --image=IMAGE [-- ARG...]",
  summary: "Run one pod",
  flags: {
    ...containerSpecFlags,
    "--command": "use the words after -- as the command instead of its arguments",
    "-l, --labels=KEY=VALUE,...": "labels (default run=NAME)",
    "--annotations=KEY=VALUE": "annotation; repeatable",
    "--port=N": "port that the container listens on",
    "--restart=POLICY": "Always (default), OnFailure or Never",
    "--overrides=JSON": "JSON merge patch for the pod",
    "--expose": "also create a Service for --port",
    "--privileged": "run a privileged container",
    "--timeout=DURATION": "with --rm, how long to wait for the deletion",
    ...saveConfigFlag,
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
    if (flags.is("expose") && !flags.has("port")) throw new UsageError("--port must be set when exposing a service");
    const shell = shellOf(call, words);
    const generated = generatePod(call, name, words, flags.is("stdin") && (!attaches || shell !== undefined));
    const pod = await createGenerated(call, generated);
    if (flags.is("expose")) {
      const port = flags.integer("port");
      const spec = { selector: generated.metadata?.labels, ports: [{ port, protocol: "TCP", targetPort: port }] };
      const labels = flags.has("labels") ? spec.selector : undefined;
      call.report(await createGenerated(call, { apiVersion: "v1", kind: "Service", metadata: { name, labels }, spec }), "created");
      if (call.output === "yaml") call.print("---");
    }
    if (!attaches) return call.report(pod, "created");
    try {
      return await attachToNew(call, pod, generated.spec?.containers[0]?.name ?? name, shell, generated.spec?.restartPolicy === "Never");
    } finally {
      const reference = { type: requireType(await call.types(), "pods"), namespace: call.namespace, name };
      // The container's own shell is idle and ignores SIGTERM, so a grace period would only be a delay.
      if (flags.is("rm")) await deleteObjects(call, [reference], { ignoreNotFound: true, gracePeriodSeconds: shell ? 1 : undefined });
    }
  },
};

export function generateContainer({ flags }: Invocation, name: string): corev1.Container {
  const env = Object.entries(parsePairs(flags.all("env"), "env")).map(([key, value]) => ({ name: key, value }));
  return {
    name,
    image: flags.text("image"),
    imagePullPolicy: flags.choice("image-pull-policy", ["Always", "IfNotPresent", "Never"]),
    env: env.length > 0 ? env : undefined,
  };
}

function generatePod(call: Invocation, name: string, words: string[], stdin: boolean): corev1.Pod {
  const { flags } = call;
  const restartPolicy = flags.choice("restart", ["Always", "OnFailure", "Never"]) ?? "Always";
  const containerPort = flags.integer("port");
  const container: corev1.Container = {
    ...generateContainer(call, name),
    image: flags.require("image"),
    securityContext: flags.is("privileged") ? { privileged: true } : undefined,
    [flags.is("command") ? "command" : "args"]: words,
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

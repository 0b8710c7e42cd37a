// Node maintenance: cordon, uncordon and drain.
import { delay, messageOf } from "@lenj/base";
import { isNotFound, isTooManyRequests, resources } from "@lenj/client";
import { controllerOf, isPodFinished } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { pathOf } from "../api/api.js";
import { fetchTargets, type Target } from "../api/targets.js";
import { nameOf } from "../api/workloads.js";
import { modify } from "../api/write.js";
import { PlainError, UsageError } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { dryRunFlag, type Subcommand, selectorFlag } from "../cli/subcommand.js";

const evictionRetryMs = 5000;
const nodeCommand = { usage: "NODE...", manager: "kubectl", flags: { ...selectorFlag, ...dryRunFlag } };

/** The pods that stop a drain unless a flag is given. */
const obstacles = [
  {
    applies: (pod: corev1.Pod) => controllerOf(pod)?.kind === "DaemonSet",
    flag: "ignore-daemonsets",
    refusal: "DaemonSet-managed Pods (use --ignore-daemonsets to ignore)",
    warning: "ignoring DaemonSet-managed Pods",
    stays: true,
  },
  {
    applies: (pod: corev1.Pod) => pod.spec?.volumes?.some(({ emptyDir }) => emptyDir !== undefined),
    flag: "delete-emptydir-data",
    refusal: "Pods with local storage (use --delete-emptydir-data to override)",
  },
  {
    applies: (pod: corev1.Pod) => controllerOf(pod) === undefined,
    flag: "force",
    refusal: "cannot delete Pods that declare no controller (use --force to override)",
    warning: "deleting Pods that declare no controller",
  },
];

export const cordon: Subcommand = {
  ...nodeCommand,
  name: "cordon",
  summary: "Mark nodes as unschedulable",
  run: async (call) => void (await setUnschedulable(call, true)),
};
export const uncordon: Subcommand = {
  ...nodeCommand,
  name: "uncordon",
  summary: "Mark nodes as schedulable",
  run: async (call) => void (await setUnschedulable(call, false)),
};

export const drain: Subcommand = {
  ...nodeCommand,
  name: "drain",
  summary: "Cordon nodes and evict their pods",
  flags: {
    "--ignore-daemonsets": "leave the pods of DaemonSets on the node",
    "--delete-emptydir-data": "also evict pods with emptyDir volumes, whose data is lost",
    "--force": "also evict pods that no controller will replace",
    "--disable-eviction": "delete the pods, which bypasses PodDisruptionBudgets",
    "--grace-period=N": "seconds that each pod has to terminate",
    "--pod-selector=SELECTOR": "evict only pods with these labels",
    "--timeout=DURATION": "how long to wait (default: forever)",
    ...nodeCommand.flags,
  },
  async run(call) {
    const pending: string[] = [];
    for (const node of await setUnschedulable(call, true)) {
      const problems = await drainNode(call, node.name);
      if (problems.length === 0) call.report(node.object, "drained");
      else {
        const summary = problems.length === 1 ? problems[0] : `[${problems.join(", ")}]`;
        call.warn(`error: unable to drain node "${node.name}" due to error: ${summary}, continuing command...`);
        call.errors.push(new PlainError(problems.join("\n")));
        pending.push(node.name);
      }
    }
    if (pending.length > 0) call.warn(["There are pending nodes to be drained:", ...pending].join("\n "));
  },
};

async function setUnschedulable(call: Invocation, isUnschedulable: boolean): Promise<Target[]> {
  if (call.args.length === 0 && !call.flags.has("selector")) throw new UsageError("name a node, or select nodes with -l");
  const nodes = await fetchTargets<corev1.Node>(call, ["nodes", ...call.args.map((arg) => arg.replace(/^no(des?)?\//, ""))]);
  for (const node of nodes) {
    const changed = await modify(call, node, ({ spec = {} }) => Object.assign(spec, { unschedulable: isUnschedulable || undefined }));
    call.report(node.object, `${changed === undefined ? "already " : ""}${isUnschedulable ? "cordoned" : "uncordoned"}`);
  }
  return nodes;
}

/** Returns what went wrong. */
async function drainNode(call: Invocation, node: string): Promise<string[]> {
  const query = { fieldSelector: `spec.nodeName=${node}`, labelSelector: call.flags.text("pod-selector") };
  let pods = await call.api.list<corev1.Pod>({ type: resources.pods }, query);
  pods = pods.filter(({ metadata }) => metadata?.annotations?.["kubernetes.io/config.mirror"] === undefined);
  const [problems, warnings]: [string[], string[]] = [[], []];
  for (const { applies, flag, refusal, warning, stays } of obstacles) {
    const found = pods.filter((pod) => !isPodFinished(pod) && applies(pod));
    const names = found.map((pod) => `${pod.metadata?.namespace}/${nameOf(pod)}`).join(", ");
    if (found.length === 0) continue;
    if (!call.flags.is(flag)) problems.push(`cannot delete ${refusal}: ${names}`);
    else if (warning !== undefined) warnings.push(`${warning}: ${names}`);
    if (stays || !call.flags.is(flag)) pods = pods.filter((pod) => !found.includes(pod));
  }
  if (problems.length > 0) return problems;
  if (warnings.length > 0) call.warn(`Warning: ${warnings.join("; ")}`);
  await Promise.all(pods.map((pod) => evict(call, pod).catch((error: unknown) => problems.push(messageOf(error)))));
  call.io.signal.throwIfAborted();
  return problems;
}

async function evict(call: Invocation, pod: corev1.Pod): Promise<void> {
  const { flags, api, io } = call;
  const { namespace, name, uid } = pod.metadata ?? {};
  const address = { type: resources.pods, namespace, name };
  const endMs = io.clock.monotonicMs() + (flags.durationMs("timeout") || Number.POSITIVE_INFINITY);
  const timeout = `global timeout reached: ${flags.text("timeout")}`;
  const failure = `error when evicting pods/"${name}" -n "${namespace}"`;
  const isDeletion = flags.is("disable-eviction");
  const grace = flags.integer("grace-period") ?? -1;
  const deleteOptions = { gracePeriodSeconds: grace < 0 ? undefined : grace, dryRun: call.dryRun && ["All"] };
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { namespace, name }, deleteOptions };
  for (;;) {
    if (!isDeletion || call.dryRun) call.print(`evicting pod ${namespace}/${name}${call.dryRunSuffix}`);
    if (call.dryRun === "client") return;
    if (io.clock.monotonicMs() >= endMs) throw new Error(`${failure}: ${timeout}`);
    try {
      if (isDeletion) await api.json("DELETE", pathOf(address), { body: deleteOptions });
      else await api.json("POST", pathOf({ ...address, subresource: "eviction" }), { body: eviction });
      break;
    } catch (error) {
      if (isNotFound(error)) return;
      if (!isTooManyRequests(error)) throw new Error(`${failure}: ${messageOf(error)}`);
      call.warn(`${failure} (will retry after ${evictionRetryMs / 1000}s): ${error.message}`);
      await delay(io.clock, evictionRetryMs, io.signal);
    }
  }
  if (call.dryRun) return;
  if (!(await api.until(address, endMs - io.clock.monotonicMs(), (current) => current?.metadata?.uid !== uid)))
    throw new Error(`error when waiting for pod "${name}" in namespace "${namespace}" to terminate: ${timeout}`);
  call.report(pod, isDeletion ? "deleted" : "evicted");
}

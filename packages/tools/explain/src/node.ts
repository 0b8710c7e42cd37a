// Why a node is not Ready or takes no pods. Pure.
import { resources } from "@lenj/client";
import { findProblems, formatProblem } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { type Cause, conditionCauses, warningCauses } from "./cause.js";
import type { ClusterView } from "./view.js";

export const isFake = (node: corev1.Node | undefined): boolean => node?.metadata?.labels?.["lenj.dev/fake"] === "true";

const readyOf = ({ status }: corev1.Node): corev1.NodeCondition | undefined => status?.conditions?.find(({ type }) => type === "Ready");

export function whyNode(node: corev1.Node, view: ClusterView): Cause {
  const name = node.metadata?.name ?? "";
  const ready = readyOf(node);
  const pods = view
    .list<corev1.Pod>(resources.pods)
    .filter(({ spec, status }) => spec?.nodeName === name && status?.phase !== "Succeeded" && status?.phase !== "Failed");
  const pressure = conditionCauses(node.status?.conditions, {
    MemoryPressure: "True",
    DiskPressure: "True",
    PIDPressure: "True",
    NetworkUnavailable: "True",
  });
  const taints: Cause[] = (node.spec?.taints ?? []).map(({ key, value, effect }) => ({
    code: "blocked",
    text: `it has the taint ${key}${value ? `=${value}` : ""}:${effect}`,
  }));
  return {
    code: "state",
    text: `node ${name} is reported ${ready?.status === "True" ? "Ready" : "not Ready"}, with ${pods.length} of at most ${node.status?.allocatable?.["pods"] ?? 0} pods`,
    ...(ready?.lastTransitionTime !== undefined && { since: ready.lastTransitionTime }),
    causes: [
      ...(isFake(node) ? [{ code: "fake" as const, text: "it is a fake node: its pods run no containers" }] : []),
      ...(ready === undefined ? [{ code: "not-ready" as const, text: "its kubelet has never reported a status" }] : []),
      ...conditionCauses(ready && [ready], ready?.status === "True" ? {} : { Ready: ready?.status ?? "" }),
      ...labCauses(name, view),
      ...pressure,
      ...(node.spec?.unschedulable === true
        ? [{ code: "blocked" as const, text: "it is cordoned", remedies: [`kubectl uncordon ${name}`] }]
        : []),
      ...taints,
      ...warningCauses(node, view, { since: () => ready?.lastTransitionTime ?? "" }),
    ],
  };
}

/** Without cgroups, nothing measures what pods use. */
export function unmeasuredCauses(view: ClusterView): Cause[] {
  const names = view
    .list<corev1.Node>(resources.nodes)
    .filter(({ status }) => status?.conditions?.some(({ type, status }) => type === "ResourceLimitsAvailable" && status === "False"))
    .map(({ metadata }) => metadata?.name);
  const text = `the CPU and memory usage of pods cannot be measured on ${names.join(", ")}, where no cgroup is writable`;
  return names.length === 0 ? [] : [{ code: "unchecked", text, remedies: ["`lenj doctor` shows how to get cgroups"] }];
}

/** What about a pod's node makes the pod's own status untrustworthy. */
export function nodeCauses(name: string, view: ClusterView): Cause[] {
  const node = view.get<corev1.Node>(resources.nodes, undefined, name);
  if (node === undefined) return [{ code: "missing", text: `its node ${name} does not exist any more` }];
  const ready = readyOf(node);
  const causes = labCauses(name, view);
  if (ready === undefined || ready.status === "True") return causes;
  return [
    {
      code: "not-ready",
      text: `its node ${name} is not ready since ${ready.lastTransitionTime ?? "?"}: ${ready.message ?? ready.reason ?? ""}`,
      causes,
    },
  ];
}

/** The lab knows of a fault at once; the API only after the node's grace period. */
export function labCauses(name: string, { lab }: ClusterView, onlyCode?: string): Cause[] {
  if (lab === undefined) return [];
  const isOwn = (subject: string): boolean => subject === name || subject.startsWith(`${name}/`);
  const peers = lab.cuts.flatMap(([a, b]) => (a === name ? [b] : b === name ? [a] : []));
  return [
    ...findProblems(lab)
      .filter(({ subject, code }) => isOwn(subject) && code !== "node-not-ready" && code !== "process-partitioned")
      .filter(({ code }) => code === (onlyCode ?? code))
      .map(formatProblem),
    ...(peers.length > 0 ? [`${name} is partitioned from ${peers.join(", ")} (an injected fault)`] : []),
    ...(lab.hardships ?? []).flatMap(([subject, text]) => (isOwn(subject) ? [`${subject} ${text} (an injected fault)`] : [])),
  ].map((text) => ({ code: "lab", text }));
}

// The pods of a DaemonSet: on which nodes they belong, and how each is bound to its own. Pure.
// Source: pkg/controller/daemon/util/daemonset_util.go, daemon_controller.go NodeShouldRunDaemonPod.
import { findUntolerated, matchesRequiredAffinity } from "@lenj/api/node-selection";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { podFromTemplate } from "../../core/pod-from-template.js";
import { REVISION_LABEL } from "../../core/template-revisions.js";

export const DAEMON_SET_KIND = { apiVersion: "apps/v1", kind: "DaemonSet" } as const;
const NAME_FIELD = "metadata.name";
const GENERATION_LABEL = "pod-template-generation";
const GENERATION_ANNOTATION = "deprecated.daemonset.template.generation";

const tolerated = (name: string, effect: "NoExecute" | "NoSchedule"): corev1.Toleration => ({
  key: `node.kubernetes.io/${name}`,
  operator: "Exists",
  effect,
});

/** Trouble with a node is no reason to take its daemons away. */
function withTolerations(spec: corev1.PodSpec): corev1.PodSpec {
  const wanted = [
    ...["not-ready", "unreachable"].map((name) => tolerated(name, "NoExecute")),
    ...["disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"].map((name) => tolerated(name, "NoSchedule")),
    ...(spec.hostNetwork === true ? [tolerated("network-unavailable", "NoSchedule")] : []),
  ];
  const given = spec.tolerations ?? [];
  const replacementOf = (own: corev1.Toleration): corev1.Toleration =>
    wanted.find(({ key, effect }) => own.key === key && own.effect === effect && own.operator === "Exists" && !own.value) ?? own;
  const replaced = given.map(replacementOf);
  return { ...spec, tolerations: [...replaced, ...wanted.filter((toleration) => !replaced.includes(toleration))] };
}

/** The labels that tell which template a pod was made from. */
function revisionLabels({ metadata }: appsv1.DaemonSet, hash: string): Record<string, string> {
  const generation = metadata?.annotations?.[GENERATION_ANNOTATION];
  return { [REVISION_LABEL]: hash, ...(generation !== undefined && { [GENERATION_LABEL]: generation }) };
}

/** Either of its labels is enough. */
export function isUpdatedPod(set: appsv1.DaemonSet, hash: string): (pod: corev1.Pod) => boolean {
  const labels = Object.entries(revisionLabels(set, hash));
  return ({ metadata }) => labels.some(([key, value]) => metadata?.labels?.[key] === value);
}

export interface Fit {
  /** A pod should be made. */
  readonly shouldRun: boolean;
  /** One that is there may stay. */
  readonly mayStay: boolean;
}

/** Says of each node what the scheduler would. */
export function fitsOf(set: appsv1.DaemonSet): (node: corev1.Node) => Fit {
  const spec = withTolerations(set.spec?.template?.spec ?? { containers: [] });
  return (node) => {
    const { name = "", labels = {} } = node.metadata ?? {};
    const isNamed = !spec.nodeName || spec.nodeName === name;
    if (!isNamed || !matchesRequiredAffinity(spec, { name, labels })) return { shouldRun: false, mayStay: false };
    const taints = node.spec?.taints ?? [];
    const isRefused = (...effects: string[]): boolean => findUntolerated(taints, spec.tolerations ?? [], effects) !== undefined;
    return { shouldRun: !isRefused("NoSchedule", "NoExecute"), mayStay: !isRefused("NoExecute") };
  };
}

/** A pod that the scheduler can put on this node only. */
export function daemonPod(set: appsv1.DaemonSet, nodeName: string, hash: string): corev1.Pod {
  const template = set.spec?.template ?? {};
  const pod = podFromTemplate(set, template, DAEMON_SET_KIND);
  const spec = withTolerations(pod.spec ?? { containers: [] });
  const { affinity } = spec;
  const matchFields = [{ key: NAME_FIELD, operator: "In" as const, values: [nodeName] }];
  const nodeAffinity: corev1.NodeAffinity = {
    ...affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] },
  };
  return {
    ...pod,
    metadata: { ...pod.metadata, labels: { ...pod.metadata?.labels, ...revisionLabels(set, hash) } },
    spec: { ...spec, affinity: { ...affinity, nodeAffinity } },
  };
}

/** The node that a pod is on or was made for. */
export function nodeOf({ spec }: corev1.Pod): string | undefined {
  if (spec?.nodeName) return spec.nodeName;
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const field = terms.flatMap(({ matchFields = [] }) => matchFields).find(({ key, operator }) => key === NAME_FIELD && operator === "In");
  return field?.values?.length === 1 ? field.values[0] : undefined;
}

/** Pods that have their node first, then by age. */
export function byAge(a: corev1.Pod, b: corev1.Pod): number {
  const rank = ({ spec, metadata }: corev1.Pod): string =>
    `${spec?.nodeName ? 0 : 1} ${metadata?.creationTimestamp ?? ""} ${metadata?.name ?? ""}`;
  return rank(a) < rank(b) ? -1 : 1;
}

// What endpoints of pods may change, and how pods end. Source: kubernetes pkg/registry/core/pod/strategy.go.
import { cloneJSON, formatTime, keepMetadata, ownValue, type RequestContext, type UpdateStrategy } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { adoptAppArmorAnnotations } from "../pod-spec/apparmor-annotations.js";
import { completePodLevelResources } from "./defaults.js";
import { podQOSClass } from "./qos.js";
import { validateResize } from "./resize-validation.js";
import { validateEphemeralContainersUpdate } from "./update-validation.js";

export function prepareNewPod(pod: corev1.Pod, { clock, warn }: RequestContext): void {
  const spec = pod.spec ?? ({ containers: [] } as corev1.PodSpec);
  adoptAppArmorAnnotations(pod, warn);
  mergeLabelKeys(spec, pod.metadata?.labels);
  completePodLevelResources(spec);
  pod.status = { phase: "Pending", qosClass: pod.status?.qosClass ?? podQOSClass(spec) };
  if ((spec.schedulingGates ?? []).length > 0) {
    pod.status.conditions = [
      {
        type: "PodScheduled",
        status: "False",
        lastTransitionTime: formatTime(clock.wallMs()),
        reason: "SchedulingGated",
        message: "Scheduling is blocked due to non-empty scheduling gates",
      },
    ];
  }
}

/** matchLabelKeys and mismatchLabelKeys become requirements of their selector, with the values that the new pod's labels have. */
function mergeLabelKeys(
  { affinity, topologySpreadConstraints = [] }: corev1.PodSpec,
  labels: Readonly<Record<string, string>> | undefined,
): void {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((kind) => [
    ...(kind?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(kind?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ]);
  const constraints = hasFeature("MatchLabelKeysInPodTopologySpreadSelectorMerge") ? topologySpreadConstraints : [];
  for (const term of [...terms, ...constraints] as (corev1.PodAffinityTerm | undefined)[]) {
    if (term?.labelSelector === undefined) continue;
    for (const [operator, keys = []] of [
      ["In", term.matchLabelKeys],
      ["NotIn", term.mismatchLabelKeys],
    ] as const) {
      for (const key of keys) {
        const value = ownValue(labels, key);
        if (value !== undefined) (term.labelSelector.matchExpressions ??= []).push({ key, operator, values: [value] });
      }
    }
  }
}

export function preparePodStatus(pod: corev1.Pod, old: corev1.Pod): void {
  const status = (pod.status ??= {});
  if (old.status?.qosClass !== undefined) status.qosClass ||= old.status.qosClass;
  keepObservedGenerations(status, old.status);
}

/** Clients that do not know the field must not clear it. */
function keepObservedGenerations(status: corev1.PodStatus, old: corev1.PodStatus | undefined): void {
  if (!status.observedGeneration && old?.observedGeneration) status.observedGeneration = old.observedGeneration;
  for (const condition of status.conditions ?? []) {
    const before = old?.conditions?.find(({ type }) => type === condition.type)?.observedGeneration;
    if (!condition.observedGeneration && before) condition.observedGeneration = before;
  }
}

/** 0 when nothing can be running; never negative. */
export function podGracePeriodSeconds(pod: corev1.Pod, requested: number | undefined): number {
  const phase = pod.status?.phase;
  if (!pod.spec?.nodeName || phase === "Succeeded" || phase === "Failed") return 0;
  const period = requested ?? pod.spec.terminationGracePeriodSeconds ?? 0;
  return period < 0 ? 1 : period;
}

/** Debug containers may be added, nothing else changes. */
export const ephemeralContainersStrategy: UpdateStrategy<corev1.Pod> = {
  prepareForUpdate(pod, old) {
    const wanted = pod.spec?.ephemeralContainers;
    restore(pod, old);
    if (pod.spec === undefined) return;
    if (wanted === undefined) delete pod.spec.ephemeralContainers;
    else pod.spec.ephemeralContainers = wanted;
  },
  validateUpdate: validateEphemeralContainersUpdate,
};

/** Resources of the pod and its containers may change while they run, nothing else does. */
export const resizeStrategy: UpdateStrategy<corev1.Pod> = {
  prepareForUpdate(pod, old) {
    const wanted = cloneJSON(pod.spec);
    restore(pod, old);
    if (wanted === undefined || pod.spec === undefined) return;
    for (const field of ["containers", "initContainers"] as const)
      if ((pod.spec[field] ?? wanted[field]) !== undefined) pod.spec[field] = withResources(pod.spec[field], wanted[field]);
    if (hasFeature("InPlacePodLevelResourcesVerticalScaling")) pod.spec.resources = wanted.resources;
    completePodLevelResources(pod.spec);
  },
  validateUpdate: validateResize,
};

function restore(pod: corev1.Pod, old: corev1.Pod): void {
  keepMetadata(pod, old);
  if (old.spec !== undefined) pod.spec = cloneJSON(old.spec);
  if (old.status !== undefined) pod.status = cloneJSON(old.status);
}

/** Containers that came, went or moved stay so, for validation to refuse. */
function withResources(stored: readonly corev1.Container[] = [], wanted: readonly corev1.Container[] = []): corev1.Container[] {
  return wanted.map((container) => {
    const { name, resources, resizePolicy } = container;
    const before = stored.find((candidate) => candidate.name === name) ?? container;
    return { ...before, resources, resizePolicy };
  });
}

// What may change in the pods that a Job will make: where they run and what they ask for, while the Job is suspended and has no pods.
// Source: pkg/registry/batch/job shouldAllowMutablePodTemplate, pkg/apis/batch/validation validatePodTemplateUpdate.
import { type FieldError, type FieldPath, validateImmutable } from "@lenj/apimachinery";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";

export function validateTemplateUpdate(object: batchv1.Job, old: batchv1.Job, path: FieldPath): FieldError[] {
  const [next, before] = [object.spec?.template, old.spec?.template];
  if (next?.spec === undefined || before?.spec === undefined) return validateImmutable(next, before, path);
  const mayMove = hasFeature("MutableSchedulingDirectivesForSuspendedJobs") ? isOpen(old) : old.spec?.suspend && !old.status?.startTime;
  const spec = mayMove ? withPlacement(before.spec, next.spec) : before.spec;
  if (!hasFeature("MutablePodResourcesForSuspendedJobs") || !isOpen(old))
    return validateImmutable(next, { metadata: (mayMove ? next : before).metadata, spec }, path);
  const containers = withResources(before.spec.containers, next.spec.containers);
  const initContainers = withResources(before.spec.initContainers, next.spec.initContainers);
  return validateImmutable(next.spec, { ...spec, containers, initContainers }, path.child("spec"));
}

function isOpen({ spec, status }: batchv1.Job): boolean {
  const isSuspended = status?.conditions?.some((condition) => condition.type === "Suspended" && condition.status === "True") === true;
  return spec?.suspend === true && (!status?.startTime || isSuspended) && (status?.active ?? 0) === 0;
}

/** The pods as they were, but for where they run. */
function withPlacement(before: corev1.PodSpec, next: corev1.PodSpec): object {
  const { nodeSelector, tolerations, schedulingGates } = next;
  const affinity = { ...before.affinity, nodeAffinity: next.affinity?.nodeAffinity };
  const isEmpty = Object.values(affinity).every((part) => part === undefined);
  return {
    ...before,
    nodeSelector,
    tolerations,
    schedulingGates,
    // One that says nothing is as good as none.
    affinity: isEmpty ? next.affinity && {} : affinity,
  };
}

function withResources(
  before: readonly corev1.Container[] | undefined,
  next: readonly corev1.Container[] | undefined,
): readonly object[] | undefined {
  return before?.map((container, position) => {
    const other = next?.[position];
    return other?.name === container.name ? { ...container, resources: other.resources } : container;
  });
}

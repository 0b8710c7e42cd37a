// What may change in the pods that a Job will make: where they run and what they ask for, while the Job is suspended and has no pods.
// Source: pkg/registry/batch/job shouldAllowMutablePodTemplate, pkg/apis/batch/validation validatePodTemplateUpdate.
import { type FieldError, type FieldPath, validateImmutable } from "@lenj/apimachinery";
import type { batchv1, corev1 } from "@lenj/proto/k8s";

export function validateTemplateUpdate(object: batchv1.Job, old: batchv1.Job, path: FieldPath): FieldError[] {
  const [next, before] = [object.spec?.template, old.spec?.template];
  if (next?.spec === undefined || before?.spec === undefined || !isOpen(old)) return validateImmutable(next, before, path);
  return validateImmutable(next.spec, withOpenFields(before.spec, next.spec), path.child("spec"));
}

function isOpen({ spec, status }: batchv1.Job): boolean {
  const isSuspended = status?.conditions?.some((condition) => condition.type === "Suspended" && condition.status === "True") === true;
  return spec?.suspend === true && (!status?.startTime || isSuspended) && (status?.active ?? 0) === 0;
}

/** The pods as they were, but for the fields that are open. */
function withOpenFields(before: corev1.PodSpec, next: corev1.PodSpec): object {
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
    containers: withResources(before.containers, next.containers),
    initContainers: withResources(before.initContainers, next.initContainers),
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

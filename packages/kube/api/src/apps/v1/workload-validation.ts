// Rules that the workloads of this group share. Source: kubernetes pkg/apis/apps/validation.
import {
  compileLabelSelector,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  type KubernetesObject,
  type LabelSelector,
  notSupported,
  percentOf,
  required,
  validateLabelSelector,
  validateNonNegative,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { validatePodTemplate, validateTemplateMetadata } from "../../core/v1/pod-spec/validation.js";
import { hasFeature } from "../../features.js";

type Replicated = {
  readonly selector?: LabelSelector | undefined;
  readonly template?: corev1.PodTemplateSpec | undefined;
};

interface WorkloadNames {
  /** As in "empty selector is invalid for deployment". */
  readonly kind: string;
  /** As in "activeDeadlineSeconds in ReplicaSet is not Supported". */
  readonly runner: string;
}

/** Selector, template, and that the one matches the other. */
export function validateSelectorAndTemplate(spec: Replicated, path: FieldPath, names: WorkloadNames): FieldError[] {
  const errors: FieldError[] = [];
  const { selector } = spec;
  // A DaemonSet's missing selector selects nothing, which is reported at the template's labels.
  const isDaemonSet = names.runner === "DaemonSet";
  if (selector === undefined || selector === null) errors.push(...(isDaemonSet ? [] : [required(path.child("selector"))]));
  else {
    errors.push(...validateLabelSelector(selector, path.child("selector")));
    if (isEmptySelector(selector)) errors.push(invalid(path.child("selector"), selector, `empty selector is invalid for ${names.kind}`));
  }
  const at = path.child("template");
  const template = spec.template ?? {};
  try {
    const compiled = compileLabelSelector(selector);
    if (!compiled.isEverything && !compiled.matches(template.metadata?.labels)) {
      errors.push(invalid(at.child("metadata", "labels"), template.metadata?.labels, "`selector` does not match template `labels`"));
    }
  } catch {
    if (!isDaemonSet)
      return [...errors, invalid(path.child("selector"), selector, names.runner === "StatefulSet" ? "" : "invalid label selector")];
  }
  const checksSpec = names.runner !== "StatefulSet" || hasFeature("statefulSetValidatesTemplates");
  errors.push(...(checksSpec ? validatePodTemplate : validateTemplateMetadata)(template, at));
  const restartPolicy = template.spec?.restartPolicy;
  if (restartPolicy !== "Always") errors.push(notSupported(at.child("spec", "restartPolicy"), restartPolicy ?? "", ["Always"]));
  if (template.spec?.activeDeadlineSeconds !== undefined) {
    errors.push(forbidden(at.child("spec", "activeDeadlineSeconds"), `activeDeadlineSeconds in ${names.runner} is not Supported`));
  }
  return errors;
}

export function isEmptySelector(selector: LabelSelector): boolean {
  return Object.keys(selector.matchLabels ?? {}).length === 0 && (selector.matchExpressions ?? []).length === 0;
}

/** The number itself, or the number before the percent sign. */
export function countOrPercent(value: number | string | undefined): number {
  if (typeof value === "number") return value;
  return percentOf(value) ?? (Number(value) || 0);
}

/** All fields count things. */
export function validateCounters(status: object, path: FieldPath, fields: readonly string[]): FieldError[] {
  return fields.flatMap((name) => validateNonNegative((status as Record<string, number | undefined>)[name], path.child(name)));
}

/** `parts` count some of the replicas. `ready` is how upstream's message names the ready ones for this kind. */
export function validateReplicaCounts(status: object, counters: readonly string[], parts: readonly string[], ready: string): FieldError[] {
  const path = FieldPath.of("status");
  const countOf = (name: string): number => (status as Record<string, number | undefined>)[name] ?? 0;
  const notGreater = (name: string, whole: string, text: string): FieldError[] =>
    countOf(name) > countOf(whole) ? [invalid(path.child(name), countOf(name), `cannot be greater than ${text}`)] : [];
  return [
    ...validateCounters(status, path, counters),
    ...parts.flatMap((name) => notGreater(name, "replicas", "status.replicas")),
    ...notGreater("availableReplicas", "readyReplicas", ready),
  ];
}

export function validateCollisionCount(count: number | undefined, old: number | undefined, path: FieldPath): FieldError[] {
  return old !== undefined && (count ?? -1) < old ? [invalid(path.child("collisionCount"), count ?? 0, "cannot be decremented")] : [];
}

/** Of a ReplicaSet or a ReplicationController. */
export function validateReplicaStatus({ status = {} }: KubernetesObject & { readonly status?: object | undefined }): FieldError[] {
  const parts = ["fullyLabeledReplicas", "readyReplicas", "availableReplicas"];
  return validateReplicaCounts(status, ["replicas", ...parts, "observedGeneration", "terminatingReplicas"], parts, "readyReplicas");
}

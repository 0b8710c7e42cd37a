// Source: kubernetes pkg/apis/batch/validation.

import {
  compileLabelSelector,
  type FieldError,
  FieldPath,
  invalid,
  isDNS1123Label,
  type LabelSelector,
  type Labels,
  notSupported,
  required,
  tooLong,
  validateImmutable,
  validateLabelSelector,
  validateNonNegative,
} from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { batchv1 } from "@lenj/proto/k8s";
import { validatePodTemplate } from "../../../core/v1/pod-spec/validation.js";
import { checkPrefixedPath, checkRequired } from "../../../validation/checks.js";
import { generatedLabels } from "./defaults.js";
import { validatePolicies } from "./policy-validation.js";
import { validateTemplateUpdate } from "./template-update.js";

const counters = [
  "parallelism",
  "completions",
  "activeDeadlineSeconds",
  "backoffLimit",
  "ttlSecondsAfterFinished",
  "backoffLimitPerIndex",
  "maxFailedIndexes",
] as const;

/** A new Job, whose selector has been generated. */
export function validateJob(job: batchv1.Job, old?: batchv1.Job): FieldError[] {
  const { spec, metadata } = job;
  const path = FieldPath.of("spec");
  const errors = [...validateGeneratedSelector(job, old, path), ...validateJobSpec(spec, path)];
  const completions = spec?.completionMode === "Indexed" ? (spec.completions ?? 0) : 0;
  const lastHostname = `${metadata?.name ?? ""}-${completions - 1}`;
  if (completions > 0 && isDNS1123Label(lastHostname).length > 0)
    errors.push(invalid("metadata.name", metadata?.name, `will not able to create pod with invalid DNS label: ${lastHostname}`));
  return errors;
}

/** Labels and a selector that were copied from another Job would adopt that Job's pods. */
function validateGeneratedSelector(job: batchv1.Job, old: batchv1.Job | undefined, path: FieldPath): FieldError[] {
  const { spec } = job;
  if (spec?.selector === undefined || spec.manualSelector === true) return [];
  const expected = generatedLabels(job);
  const labels = spec.template?.metadata?.labels ?? {};
  const errors = Object.entries(expected)
    // A stored Job may be older than the prefixed labels.
    .filter(([key]) => old === undefined || !key.includes("/") || old.spec?.template?.metadata?.labels?.[key] !== undefined)
    .filter(([key, value]) => labels[key] !== value)
    .map(([key, value]) => {
      const at = path.child("template", "metadata", "labels").key(key);
      return labels[key] === undefined ? required(at, `must be '${value}'`) : invalid(at, labels, `must be '${value}'`);
    });
  if (selects(spec.selector, expected) === false)
    errors.push(invalid(path.child("selector"), spec.selector, "`selector` not auto-generated"));
  return errors;
}

/** Undefined for a malformed selector. */
function selects(selector: LabelSelector | undefined, labels: Labels | undefined): boolean | undefined {
  return attempt(() => selector !== undefined && compileLabelSelector(selector).matches(labels));
}

function validateJobSpec(spec: batchv1.JobSpec | undefined, path: FieldPath): FieldError[] {
  const errors = validateJobTemplateSpec(spec, path);
  const { selector, template } = spec ?? {};
  errors.push(...checkRequired(selector, path.child("selector")), ...validateLabelSelector(selector, path.child("selector")));
  const labels = template?.metadata?.labels;
  if (selects(selector, labels) === false)
    errors.push(invalid(path.child("template", "metadata", "labels"), labels, "`selector` does not match template `labels`"));
  return errors;
}

/** Rules that hold for the jobs a CronJob will make too, which have no selector yet. */
export function validateJobTemplateSpec(spec: batchv1.JobSpec | undefined, path: FieldPath): FieldError[] {
  const errors = counters.flatMap((field) => validateNonNegative(spec?.[field], path.child(field)));
  const at = path.child("template");
  errors.push(...validatePodTemplate(spec?.template ?? {}, at));
  const policy = spec?.template?.spec?.restartPolicy;
  // The usual default makes no sense for something that is to end.
  if (policy === "Always" || !policy) errors.push(required(at.child("spec", "restartPolicy"), 'valid values: "OnFailure", "Never"'));
  else if (policy !== "OnFailure" && policy !== "Never")
    errors.push(notSupported(at.child("spec", "restartPolicy"), policy, ["OnFailure", "Never"]));
  if (spec?.completionMode === "Indexed" && spec.completions === undefined)
    errors.push(required(path.child("completions"), "when completion mode is Indexed"));
  if (spec?.completionMode !== undefined && spec.completionMode !== "Indexed" && spec.completionMode !== "NonIndexed")
    errors.push(notSupported(path.child("completionMode"), spec.completionMode, ["NonIndexed", "Indexed"]));
  if (spec?.managedBy !== undefined) {
    errors.push(...checkPrefixedPath(spec.managedBy, path.child("managedBy")));
    if (spec.managedBy.length > 63) errors.push(tooLong(path.child("managedBy"), 63));
  }
  if (spec?.podFailurePolicy !== undefined && policy === "OnFailure")
    errors.push(invalid(at.child("spec", "restartPolicy"), policy, 'only "Never" is supported when podFailurePolicy is specified'));
  return spec === undefined ? errors : [...errors, ...validatePolicies(spec, path)];
}

const fixedFields = ["selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy"] as const;

export function validateJobUpdate(object: batchv1.Job, old: batchv1.Job): FieldError[] {
  const path = FieldPath.of("spec");
  const errors = validateJob(object, old);
  if (object.spec?.completionMode !== "Indexed")
    errors.push(...validateImmutable(object.spec?.completions, old.spec?.completions, path.child("completions")));
  else if (
    object.spec.completions !== undefined &&
    object.spec.completions !== old.spec?.completions &&
    object.spec.completions !== object.spec.parallelism
  )
    errors.push(
      invalid(
        path.child("completions"),
        object.spec.completions,
        `can only be modified in tandem with ${path.child("parallelism").toString()}`,
      ),
    );
  for (const field of fixedFields) errors.push(...validateImmutable(object.spec?.[field], old.spec?.[field], path.child(field)));
  errors.push(...validateTemplateUpdate(object, old, path.child("template")));
  return errors;
}

// What may change in a pod. Source: kubernetes pkg/apis/core/validation (ValidatePodUpdate, ValidatePodEphemeralContainersUpdate).

import { cloneJSON, equalByAmount, type FieldError, FieldPath, forbidden, invalid, required, sparingStored } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { describeDifference } from "../../../validation/difference.js";
import { mirrorAnnotation, validatePodAnnotationUpdates } from "../pod-spec/annotation-validation.js";
import { validateTolerations } from "../pod-spec/scheduling-validation.js";
import { setPodLevelDefaults } from "./defaults.js";
import { validatePodAsStored } from "./validation.js";

const specPath = FieldPath.of("spec");
const emptySpec: corev1.PodSpec = { containers: [] };

const updatableFields = [
  "`spec.containers[*].image`",
  "`spec.initContainers[*].image`",
  "`spec.activeDeadlineSeconds`",
  "`spec.tolerations` (only additions to existing tolerations)",
  "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)",
].join(",");

export function validatePodUpdate(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const spec = pod.spec ?? emptySpec;
  const oldSpec = asDefaultedNow(old.spec ?? emptySpec);
  const errors = [...validatePodAsStored(pod), ...validatePodAnnotationUpdates(pod, old, FieldPath.of("metadata", "annotations"))];
  for (const field of ["containers", "initContainers"] as const) {
    const at = specPath.child(field);
    if ((spec[field] ?? []).length !== (oldSpec[field] ?? []).length)
      return [...errors, forbidden(at, "pod updates may not add or remove containers")];
    for (const [position, container] of (spec[field] ?? []).entries())
      if (!container.image) errors.push(required(at.index(position).child("image")));
  }
  const deadline = validateDeadline(spec, oldSpec);
  errors.push(...deadline);
  if (deadline.length > 0 && spec.activeDeadlineSeconds !== undefined) return errors;
  errors.push(...validateAddedTolerations(spec, oldSpec), ...validateRemovedGates(spec, oldSpec));
  if (equalByAmount(spec, oldSpec)) return errors;
  if ((oldSpec.schedulingGates ?? []).length > 0) errors.push(...validateNarrowing(spec, oldSpec));
  const rest = withoutMutable(spec, oldSpec);
  if (!equalByAmount(rest, oldSpec))
    errors.push(
      forbidden(specPath, `pod updates may not change fields other than ${updatableFields}\n${describeDifference(oldSpec, rest)}`),
    );
  return errors;
}

/** Earlier versions stored fewer of a pod's own requests; that they come now is nobody's change. */
function asDefaultedNow(stored: corev1.PodSpec): corev1.PodSpec {
  if (stored.resources === undefined) return stored;
  const spec = { ...stored, resources: cloneJSON(stored.resources) };
  setPodLevelDefaults(spec);
  return spec;
}

function validateDeadline(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  const at = specPath.child("activeDeadlineSeconds");
  const deadline = spec.activeDeadlineSeconds;
  if (deadline === undefined)
    return old.activeDeadlineSeconds === undefined ? [] : [invalid(at, null, "must not update from a positive integer to nil value")];
  if (deadline < 0 || deadline > 2 ** 31 - 1) return [invalid(at, deadline, "must be between 0 and 2147483647, inclusive")];
  return old.activeDeadlineSeconds !== undefined && old.activeDeadlineSeconds < deadline
    ? [invalid(at, deadline, "must be less than or equal to previous value")]
    : [];
}

function validateAddedTolerations(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  const at = specPath.child("tolerations");
  const kept = (old.tolerations ?? []).every((toleration) =>
    (spec.tolerations ?? []).some((candidate) =>
      equalByAmount({ ...candidate, tolerationSeconds: undefined }, { ...toleration, tolerationSeconds: undefined }),
    ),
  );
  if (!kept) return [forbidden(at, "existing toleration can not be modified except its tolerationSeconds")];
  return validateTolerations(spec.tolerations, at);
}

function validateRemovedGates(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  const known = new Set((old.schedulingGates ?? []).map((gate) => gate.name));
  return (spec.schedulingGates ?? []).flatMap((gate, position, gates) =>
    known.has(gate.name) || gates.findLastIndex(({ name }) => name === gate.name) !== position
      ? []
      : [
          forbidden(
            specPath.child("schedulingGates").index(position).child("name"),
            `only deletion is allowed, but found new scheduling gate '${gate.name}'`,
          ),
        ],
  );
}

/** The new spec with everything that may change put back. */
function withoutMutable(spec: corev1.PodSpec, old: corev1.PodSpec): corev1.PodSpec {
  const rest = cloneJSON(spec);
  for (const field of ["containers", "initContainers"] as const) {
    for (const [position, container] of (rest[field] ?? []).entries()) container.image = old[field]?.[position]?.image;
  }
  rest.activeDeadlineSeconds = old.activeDeadlineSeconds;
  rest.tolerations = old.tolerations;
  rest.schedulingGates = old.schedulingGates;
  if ((old.terminationGracePeriodSeconds ?? 0) < 0 && rest.terminationGracePeriodSeconds === 1)
    rest.terminationGracePeriodSeconds = old.terminationGracePeriodSeconds;
  // A pod that is held back has not been placed yet, so where it may go can still be narrowed.
  if ((old.schedulingGates ?? []).length > 0) {
    rest.nodeSelector = old.nodeSelector;
    const nodeAffinity = old.affinity?.nodeAffinity;
    if (rest.affinity !== undefined || nodeAffinity !== undefined) rest.affinity = { ...rest.affinity, nodeAffinity };
    if (old.affinity === undefined && equalByAmount(rest.affinity, {})) rest.affinity = undefined;
  }
  return rest;
}

/** A gated pod's node selector and required node affinity may gain requirements, and lose none. */
function validateNarrowing(spec: corev1.PodSpec, old: corev1.PodSpec): FieldError[] {
  const errors = Object.entries(old.nodeSelector ?? {}).every(([key, value]) => spec.nodeSelector?.[key] === value)
    ? []
    : [
        invalid(
          specPath.child("nodeSelector"),
          spec.nodeSelector,
          "only additions to spec.nodeSelector are allowed (no mutations or deletions)",
        ),
      ];
  const [terms = [], oldTerms = []] = [spec, old].map(
    ({ affinity }) => affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms,
  );
  const at = specPath.child("affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms");
  if (oldTerms.length > 0 && terms.length !== oldTerms.length)
    return [...errors, invalid(at, terms, "no additions/deletions to non-empty NodeSelectorTerms list are allowed")];
  for (const [position, before] of oldTerms.entries()) {
    const term = terms[position] ?? {};
    // An empty term matches no node, so adding to it would widen the selector.
    const isNarrower = equalByAmount(before, {})
      ? equalByAmount(term, {})
      : (["matchExpressions", "matchFields"] as const).every((field) =>
          equalByAmount(term[field]?.slice(0, before[field]?.length ?? 0), before[field]),
        );
    if (!isNarrower) errors.push(invalid(at.index(position), term, "only additions are allowed (no mutations or deletions)"));
  }
  return errors;
}

export function validateEphemeralContainersUpdate(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const errors = sparingStored(validatePodAsStored(pod));
  if (old.metadata?.annotations?.[mirrorAnnotation] !== undefined)
    return [forbidden("[]", "static pods do not support ephemeral containers")];
  const at = specPath.child("ephemeralContainers");
  for (const container of old.spec?.ephemeralContainers ?? []) {
    const now = pod.spec?.ephemeralContainers?.find((candidate) => candidate.name === container.name);
    if (now === undefined) errors.push(forbidden(at, `existing ephemeral containers "${container.name}" may not be removed\n`));
    else if (!equalByAmount(now, container))
      errors.push(
        forbidden(at, `existing ephemeral containers "${container.name}" may not be changed\n${describeDifference(container, now)}`),
      );
  }
  return errors;
}

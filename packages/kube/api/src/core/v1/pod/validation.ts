// Source: kubernetes pkg/apis/core/validation (ValidatePodCreate).

import { type FieldError, FieldPath, forbidden } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { checkEach } from "../../../validation/checks.js";
import { mirrorAnnotation, validatePodAnnotations, validateProfilesMatch } from "../pod-spec/annotation-validation.js";
import { validateImageText } from "../pod-spec/container-validation.js";
import { validatePodSpec } from "../pod-spec/validation.js";

const specPath = FieldPath.of("spec");

export function validatePod(pod: corev1.Pod): FieldError[] {
  const errors = validatePodAsStored(pod);
  if ((pod.spec?.ephemeralContainers ?? []).length > 0)
    errors.push(forbidden(specPath.child("ephemeralContainers"), "cannot be set on create"));
  // Gates hold a pod back from being scheduled, which has happened here already.
  if (pod.spec?.nodeName && (pod.spec.schedulingGates ?? []).length > 0)
    errors.push(forbidden(specPath.child("nodeName"), "cannot be set until all schedulingGates have been cleared"));
  return [...errors, ...validateProfilesMatch(pod, specPath)];
}

/** Rules for pods, new or changed. */
export function validatePodAsStored(pod: corev1.Pod): FieldError[] {
  const spec = pod.spec ?? ({ containers: [] } as corev1.PodSpec);
  const isStatic = pod.metadata?.annotations?.[mirrorAnnotation] !== undefined;
  return [
    ...validatePodAnnotations(pod, FieldPath.of("metadata", "annotations")),
    ...(isStatic && spec.resourceClaims !== undefined ? [forbidden("[]", "static pods do not support resource claims")] : []),
    ...validatePodSpec(spec, specPath, { podName: pod.metadata?.name ?? "", isPod: true }),
    ...checkEach(spec.containers, specPath.child("containers"), validateImageText),
    ...checkEach(spec.initContainers, specPath.child("initContainers"), validateImageText),
    ...(spec.serviceAccountName ? [] : validateNoTokens(spec)),
  ];
}

function validateNoTokens({ volumes }: corev1.PodSpec): FieldError[] {
  return checkEach(volumes, specPath.child("volumes"), ({ projected }, at) =>
    checkEach(projected?.sources, at.child("projected", "sources"), ({ serviceAccountToken }, where) =>
      serviceAccountToken === undefined
        ? []
        : [forbidden(where.child("serviceAccountToken"), "must not be specified when serviceAccountName is not set")],
    ),
  );
}

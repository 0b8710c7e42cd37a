// Annotations that have a meaning on pods and templates. Source: kubernetes pkg/apis/core/validation (ValidatePodSpecificAnnotations).

import { type FieldError, FieldPath, forbidden, invalid, semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { checkLocalDescendingPath } from "../../../validation/checks.js";
import { checkListAnnotation } from "../../../validation/json-annotation.js";
import { appArmorPrefix, parseProfile, validateAppArmorAnnotations } from "./apparmor-annotations.js";
import { placedContainers } from "./containers.js";
import { validateTolerations } from "./scheduling-validation.js";

export const mirrorAnnotation = "kubernetes.io/config.mirror";
export const podSeccompAnnotation = "seccomp.security.alpha.kubernetes.io/pod";
export const containerSeccompPrefix = "container.seccomp.security.alpha.kubernetes.io/";
const deletionCost = "controller.kubernetes.io/pod-deletion-cost";

export function validatePodAnnotations(pod: corev1.PodTemplateSpec, path: FieldPath): FieldError[] {
  const errors = Object.entries(pod.metadata?.annotations ?? {}).flatMap(([key, value]) => {
    if (key === mirrorAnnotation && !pod.spec?.nodeName)
      return [invalid(path.key(key), value, "must set spec.nodeName if mirror pod annotation is set")];
    if (key === deletionCost && hasFeature("PodDeletionCost") && !isInt32(value))
      return [invalid(path.key(key), value, "must be a 32bit integer")];
    return key === podSeccompAnnotation || key.startsWith(containerSeccompPrefix) ? validateSeccompAnnotation(value, path.child(key)) : [];
  });
  return [
    ...errors,
    ...checkListAnnotation(pod.metadata?.annotations, "scheduler.alpha.kubernetes.io/tolerations", path, validateTolerations),
    ...validateAppArmorAnnotations(pod, path),
  ];
}

/** In a new pod or a template, a security profile that has both an annotation and a field is the same in both. */
export function validateProfilesMatch({ metadata, spec }: corev1.PodTemplateSpec, specPath: FieldPath): FieldError[] {
  const { annotations } = metadata ?? {};
  if (annotations === undefined || spec === undefined) return [];
  const check = (kind: "seccomp" | "appArmor", key: string, profile: Profile | undefined, at: FieldPath): FieldError[] => {
    const text = annotations[key];
    if (text === undefined || profile === undefined) return [];
    const named = parseProfile(kind === "seccomp" && text === "docker/default" ? "runtime/default" : text);
    if (semanticEqual(named, profile)) return [];
    const [part, word] = named?.type === profile.type ? ["localhostProfile", "profile"] : ["type", "type"];
    return [
      forbidden(at.child("securityContext", `${kind}Profile`, part), `${kind.toLowerCase()} ${word} in annotation and field must match`),
    ];
  };
  const containers = placedContainers(spec, specPath);
  return [
    ...check("seccomp", podSeccompAnnotation, spec.securityContext?.seccompProfile, specPath),
    ...containers.flatMap(({ container: { name, securityContext }, at }) =>
      check("seccomp", containerSeccompPrefix + name, securityContext?.seccompProfile, at),
    ),
    ...(spec.os?.name === "windows" ? [] : containers).flatMap(({ container: { name, securityContext }, at }) =>
      check("appArmor", appArmorPrefix + name, securityContext?.appArmorProfile ?? spec.securityContext?.appArmorProfile, at),
    ),
  ];
}

type Profile = corev1.SeccompProfile | corev1.AppArmorProfile;

const isInt32 = (text: string): boolean => /^(0|-\d+|[1-9]\d*)$/.test(text) && (Number(text) | 0) === Number(text);

function validateSeccompAnnotation(value: string, path: FieldPath): FieldError[] {
  if (["runtime/default", "docker/default", "unconfined"].includes(value)) return [];
  if (value.startsWith("localhost/")) return checkLocalDescendingPath(value.slice("localhost/".length), path);
  return [invalid(path, value, "must be a valid seccomp profile")];
}

/** The annotations that the kubelet acts on stay as they were created. */
export function validatePodAnnotationUpdates(pod: corev1.Pod, old: corev1.Pod, path: FieldPath): FieldError[] {
  const [now = {}, before = {}] = [pod.metadata?.annotations, old.metadata?.annotations];
  return Object.keys({ ...before, ...now })
    .filter((key) => now[key] !== before[key] && (key === mirrorAnnotation || key.startsWith(appArmorPrefix)))
    .map((key) => {
      const what = key === mirrorAnnotation ? "mirror pod annotation" : "AppArmor annotations";
      return forbidden(path.key(key), `may not ${before[key] === undefined ? "add" : "remove or update"} ${what}`);
    });
}

/** For writes that change nothing else of a pod's metadata and spec. */
export function validateChangedAnnotations(pod: corev1.Pod, old: corev1.Pod): FieldError[] {
  const path = FieldPath.of("metadata", "annotations");
  return [...validatePodAnnotationUpdates(pod, old, path), ...validatePodAnnotations(pod, path)];
}

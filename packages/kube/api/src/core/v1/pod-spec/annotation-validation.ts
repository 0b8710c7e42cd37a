// Annotations that have a meaning on pods and templates. Source: kubernetes pkg/apis/core/validation (ValidatePodSpecificAnnotations).
import { type FieldError, type FieldPath, forbidden, invalid } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { checkLocalDescendingPath } from "../../../validation/checks.js";
import { appArmorPrefix, validateAppArmorAnnotations } from "./apparmor-annotations.js";

export const mirrorAnnotation = "kubernetes.io/config.mirror";
export const podSeccompAnnotation = "seccomp.security.alpha.kubernetes.io/pod";
export const containerSeccompPrefix = "container.seccomp.security.alpha.kubernetes.io/";
const deletionCost = "controller.kubernetes.io/pod-deletion-cost";

export function validatePodAnnotations(pod: corev1.PodTemplateSpec, path: FieldPath, specPath: FieldPath): FieldError[] {
  const errors = Object.entries(pod.metadata?.annotations ?? {}).flatMap(([key, value]) => {
    if (key === mirrorAnnotation && !pod.spec?.nodeName)
      return [invalid(path.key(key), value, "must set spec.nodeName if mirror pod annotation is set")];
    if (key === deletionCost && !isInt32(value)) return [invalid(path.key(key), value, "must be a 32bit integer")];
    return key === podSeccompAnnotation || key.startsWith(containerSeccompPrefix) ? validateSeccompAnnotation(value, path.child(key)) : [];
  });
  return [...errors, ...validateAppArmorAnnotations(pod, path, specPath)];
}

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

import { FieldPath } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { annotationWarnings, fractionalByteWarnings } from "../../../validation/warnings.js";

export const storageClassAnnotation: Readonly<Record<string, string>> = {
  "volume.beta.kubernetes.io/storage-class": 'deprecated since v1.8; use "storageClassName" attribute instead',
};

export function claimWarnings({ metadata, spec }: corev1.PersistentVolumeClaim): string[] {
  return [
    ...annotationWarnings(metadata?.annotations, FieldPath.of("metadata", "annotations"), storageClassAnnotation),
    ...claimSpecWarnings(spec, FieldPath.of("spec")),
  ];
}

export function claimSpecWarnings(spec: corev1.PersistentVolumeClaimSpec | undefined, path: FieldPath): string[] {
  return (["requests", "limits"] as const).flatMap((which) =>
    fractionalByteWarnings(spec?.resources?.[which], path.child("resources", which), ["storage"]),
  );
}

// Things that are legal and rarely meant, or that nobody acts on. Source: kubernetes pkg/api/pod/warnings.go.
import { FieldPath } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { appArmorAnnotationWarnings } from "./apparmor-annotations.js";
import { placedContainers } from "./containers.js";

export function podTemplateWarnings(template: corev1.PodTemplateSpec | undefined, path: FieldPath): string[] {
  return template === undefined ? [] : warningsOf(template, path.child("metadata", "annotations"), path.child("spec"));
}

export function podWarnings(pod: corev1.Pod): string[] {
  return warningsOf(pod, FieldPath.of("metadata", "annotations"), FieldPath.of("spec"));
}

function warningsOf(pod: corev1.PodTemplateSpec, annotationsPath: FieldPath, specPath: FieldPath): string[] {
  if (pod.spec === undefined) return [];
  const seccomp = Object.keys(pod.metadata?.annotations ?? {}).filter((key) => seccompAnnotation.test(key));
  return [
    ...seccomp.map((key) => `${annotationsPath.key(key)}: non-functional in v1.27+; use the "seccompProfile" field instead`),
    ...appArmorAnnotationWarnings(pod, annotationsPath),
    ...podSpecWarnings(pod.spec, specPath),
  ];
}

const seccompAnnotation = /^(seccomp\.security\.alpha\.kubernetes\.io\/pod$|container\.seccomp\.security\.alpha\.kubernetes\.io\/)/;

function podSpecWarnings(spec: corev1.PodSpec, path: FieldPath): string[] {
  const warnings: string[] = [];
  for (const label of Object.keys(spec.nodeSelector ?? {})) {
    const replacement = deprecatedNodeLabels[label];
    if (replacement !== undefined) warnings.push(`${path.child("nodeSelector").key(label)}: ${replacement}`);
  }
  for (const [position, volume] of (spec.volumes ?? []).entries())
    warnings.push(...volumeWarnings(volume, path.child("volumes").index(position)));
  for (const field of ["workloadRef", "schedulingGroup"] as const)
    if (spec[field] !== undefined) warnings.push(`${path.child(field)}: pods are not scheduled as a group; the field has no effect`);
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0)
    warnings.push(`${path.child("terminationGracePeriodSeconds")}: must be >= 0; negative values are invalid and will be treated as 1`);
  for (const field of ["initContainers", "containers"] as const) {
    for (const [position, container] of (spec[field] ?? []).entries())
      warnings.push(...containerWarnings(container, path.child(field).index(position)));
  }
  return [...warnings, ...duplicatePortWarnings(spec, path), ...securityWarnings(spec, path)];
}

/** Many charts have such fields, empty. */
function securityWarnings(spec: corev1.PodSpec, path: FieldPath): string[] {
  const isSet = (options: object | undefined): boolean => Object.values(options ?? {}).some(Boolean);
  const warnings: string[] = [];
  if (spec.securityContext?.seLinuxChangePolicy === "MountOption")
    warnings.push(`${path.child("securityContext", "seLinuxChangePolicy")}: volumes are not mounted with a label; it is as with Recursive`);
  for (const { container, at } of [{ container: spec, at: path }, ...placedContainers(spec, path)]) {
    const { seLinuxOptions, windowsOptions } = container.securityContext ?? {};
    if (isSet(seLinuxOptions))
      warnings.push(`${at.child("securityContext", "seLinuxOptions")}: has no effect with the embedded runtime, or without SELinux`);
    if (isSet(windowsOptions) && spec.os?.name !== "windows")
      warnings.push(`${at.child("securityContext", "windowsOptions")}: has no effect on Linux nodes`);
  }
  return warnings;
}

const deprecatedNodeLabels: Readonly<Record<string, string>> = {
  "beta.kubernetes.io/arch": 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  "beta.kubernetes.io/os": 'deprecated since v1.14; use "kubernetes.io/os" instead',
  "failure-domain.beta.kubernetes.io/region": 'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  "failure-domain.beta.kubernetes.io/zone": 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  "beta.kubernetes.io/instance-type": 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
};

function volumeWarnings(volume: corev1.Volume, path: FieldPath): string[] {
  if (volume.gitRepo !== undefined) return [`${path.child("gitRepo")}: deprecated in v1.11`];
  if (volume.scaleIO !== undefined) return [`${path.child("scaleIO")}: deprecated in v1.16, non-functional in v1.22+`];
  if (volume.flocker !== undefined) return [`${path.child("flocker")}: deprecated in v1.22, non-functional in v1.25+`];
  if (volume.storageos !== undefined) return [`${path.child("storageos")}: deprecated in v1.22, non-functional in v1.25+`];
  if (volume.quobyte !== undefined) return [`${path.child("quobyte")}: deprecated in v1.22, non-functional in v1.25+`];
  if (volume.glusterfs !== undefined) return [`${path.child("glusterfs")}: deprecated in v1.25, non-functional in v1.26+`];
  if (volume.cephfs !== undefined) return [`${path.child("cephfs")}: deprecated in v1.28, non-functional in v1.31+`];
  if (volume.rbd !== undefined) return [`${path.child("rbd")}: deprecated in v1.28, non-functional in v1.31+`];
  return [];
}

function containerWarnings(container: corev1.Container, path: FieldPath): string[] {
  const warnings: string[] = [];
  const seen = new Set<string>();
  for (const [position, variable] of (container.env ?? []).entries()) {
    if (seen.has(variable.name))
      warnings.push(
        `${path.child("env").index(position)}: hides previous definition of "${variable.name}", which may be dropped when using apply`,
      );
    seen.add(variable.name);
  }
  return warnings;
}

/** The same port twice: legal, but apply merges ports by number and would drop one. */
function duplicatePortWarnings(spec: corev1.PodSpec, path: FieldPath): string[] {
  const first = new Map<string, string>();
  const warnings: string[] = [];
  for (const [position, container] of (spec.containers ?? []).entries()) {
    for (const [index, port] of (container.ports ?? []).entries()) {
      const at = `${path.child("containers").index(position).child("ports").index(index)}`;
      const key = `${position}/${port.containerPort}/${port.protocol ?? "TCP"}`;
      const earlier = first.get(key);
      if (earlier !== undefined && !port.hostPort) warnings.push(`${at}: duplicate port definition with ${earlier}`);
      else first.set(key, at);
    }
  }
  return warnings;
}

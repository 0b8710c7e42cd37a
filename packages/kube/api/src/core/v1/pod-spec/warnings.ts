// Things that are legal and rarely meant, or that nobody acts on. Source: kubernetes pkg/api/pod/warnings.go.

import { FieldPath, isLabelValue, quote } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { addressWarnings } from "../../../validation/addresses.js";
import { annotationWarnings, fractionalByteWarnings, hostnameWarnings, warnEach } from "../../../validation/warnings.js";
import { expressionWarnings, labelValueWarnings, labelWarnings } from "../node/deprecated-labels.js";
import { containerSeccompPrefix, podSeccompAnnotation } from "./annotation-validation.js";
import { appArmorAnnotationWarnings } from "./apparmor-annotations.js";
import { placedContainers } from "./containers.js";
import { volumeWarnings } from "./volume-warnings.js";

export function podTemplateWarnings(
  template: corev1.PodTemplateSpec | undefined,
  path: FieldPath = FieldPath.of("spec", "template"),
): string[] {
  const at = path.child("metadata", "annotations");
  return template === undefined ? [] : [...warningsOf(template, at, path.child("spec")), ...appArmorAnnotationWarnings(template, at)];
}

export function podWarnings(pod: corev1.Pod): string[] {
  return [
    ...hostnameWarnings(pod, "the Pod's hostname"),
    ...warningsOf(pod, FieldPath.of("metadata", "annotations"), FieldPath.of("spec")),
  ];
}

const deprecatedAnnotations: Readonly<Record<string, string>> = {
  "scheduler.alpha.kubernetes.io/critical-pod": 'non-functional in v1.16+; use the "priorityClassName" field instead',
  "security.alpha.kubernetes.io/sysctls": 'non-functional in v1.11+; use the "sysctls" field instead',
  "security.alpha.kubernetes.io/unsafe-sysctls": 'non-functional in v1.11+; use the "sysctls" field instead',
};
const byteResources = ["memory", "ephemeral-storage"];

function warningsOf(pod: corev1.PodTemplateSpec, annotationsPath: FieldPath, path: FieldPath): string[] {
  const { spec, metadata } = pod;
  if (spec === undefined) return [];
  const containers = placedContainers(spec, path);
  const seccomp = [
    ...(spec.securityContext?.seccompProfile === undefined ? [podSeccompAnnotation] : []),
    ...containers.flatMap(({ container }) =>
      container.securityContext?.seccompProfile === undefined ? [containerSeccompPrefix + container.name] : [],
    ),
  ].map((key) => [key, 'non-functional in v1.27+; use the "seccompProfile" field instead']);
  return [
    ...annotationWarnings(metadata?.annotations, annotationsPath, { ...deprecatedAnnotations, ...Object.fromEntries(seccomp) }),
    ...schedulingWarnings(spec, path),
    ...warnEach(spec.volumes, path.child("volumes"), volumeWarnings),
    ...listWarnings(spec, path),
    ...fractionalByteWarnings(spec.overhead, path.child("overhead"), byteResources),
    ...containers.flatMap(({ container, at }) => containerWarnings(container, at)),
    ...portWarnings(containers),
    ...((spec.terminationGracePeriodSeconds ?? 0) < 0
      ? [`${path.child("terminationGracePeriodSeconds")}: must be >= 0; negative values are invalid and will be treated as 1`]
      : []),
    ...securityWarnings(spec, path),
  ];
}

const requiredTerms = "requiredDuringSchedulingIgnoredDuringExecution";
const preferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";

function schedulingWarnings(spec: corev1.PodSpec, path: FieldPath): string[] {
  const { nodeAffinity } = spec.affinity ?? {};
  const nodePath = path.child("affinity", "nodeAffinity");
  const noSelector = ({ labelSelector }: Pick<corev1.PodAffinityTerm, "labelSelector">, at: FieldPath): string[] =>
    labelSelector === undefined ? [`${at.child("labelSelector")}: a null labelSelector results in matching no pod`] : [];
  return [
    ...Object.keys(spec.nodeSelector ?? {}).flatMap((label) => labelWarnings(label, path.child("nodeSelector").key(label))),
    ...warnEach(nodeAffinity?.[requiredTerms]?.nodeSelectorTerms, nodePath.child(requiredTerms, "nodeSelectorTerms"), expressionWarnings),
    ...warnEach(nodeAffinity?.[preferredTerms], nodePath.child(preferredTerms), ({ preference = {} }, at) => [
      ...expressionWarnings(preference, at.child("preference")),
      ...warnEach(preference.matchExpressions, at.child("preference", "matchExpressions"), ({ values }, where) =>
        warnEach(values, where.child("values"), (value, place) =>
          isLabelValue(value).map((message) => `${place}: ${value} is invalid, ${message}`),
        ),
      ),
    ]),
    ...warnEach(spec.topologySpreadConstraints, path.child("topologySpreadConstraints"), (constraint, at) => [
      ...labelValueWarnings(constraint.topologyKey, at.child("topologyKey")),
      ...noSelector(constraint, at),
    ]),
    ...(["podAffinity", "podAntiAffinity"] as const).flatMap((kind) => [
      ...warnEach(spec.affinity?.[kind]?.[requiredTerms], path.child("affinity", kind, requiredTerms), noSelector),
      ...warnEach(spec.affinity?.[kind]?.[preferredTerms], path.child("affinity", kind, preferredTerms), (term, at) =>
        noSelector(term.podAffinityTerm, at.child("podAffinityTerm")),
      ),
    ]),
    ...(spec.schedulingGroup ? [`${path.child("schedulingGroup")}: pods are not scheduled as a group; the field has no effect`] : []),
  ];
}

function listWarnings({ hostAliases = [], imagePullSecrets = [], dnsConfig }: corev1.PodSpec, path: FieldPath): string[] {
  return [
    ...warnEach(hostAliases, path.child("hostAliases"), ({ ip }, at, position) => [
      ...(hostAliases.findIndex((other) => other.ip === ip) < position ? [`${at.child("ip")}: duplicate ip "${ip}"`] : []),
      ...addressWarnings(ip, at.child("ip")),
    ]),
    ...warnEach(imagePullSecrets, path.child("imagePullSecrets"), ({ name }, at, position) => [
      ...(imagePullSecrets.findIndex((other) => other.name === name) < position
        ? [`${at.child("name")}: duplicate name ${quote(name ?? "")}`]
        : []),
      ...(name ? [] : [`${at.child("name")}: invalid empty name ""`]),
    ]),
    ...warnEach(dnsConfig?.nameservers, path.child("dnsConfig", "nameservers"), addressWarnings),
  ];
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

function containerWarnings({ resources, env }: corev1.Container, path: FieldPath): string[] {
  const seen = new Set<string>();
  return [
    ...(["limits", "requests"] as const).flatMap((which) =>
      fractionalByteWarnings(resources?.[which], path.child("resources", which), byteResources),
    ),
    ...warnEach(env, path.child("env"), ({ name, value = "" }, at) => {
      // A value that extends the earlier one, such as "$(PATH):/opt", is meant.
      const isHiding = seen.has(name) && (value === `$(${name})` || !value.includes(`$(${name})`));
      seen.add(name);
      return isHiding ? [`${at}: hides previous definition of ${quote(name)}, which may be dropped when using apply`] : [];
    }),
  ];
}

/** The same port twice is legal, but apply merges ports by number and would drop one. */
function portWarnings(containers: ReturnType<typeof placedContainers>): string[] {
  const ports = containers.flatMap(({ container, at }) =>
    (container.ports ?? []).map((port, position) => ({ port, at: at.child("ports").index(position) })),
  );
  return ports.flatMap(({ port, at }, position) => {
    const { name = "", hostPort = 0, containerPort, protocol = "TCP", hostIP = "" } = port;
    const earlier = ports.slice(0, position);
    const namesake = name === "" ? undefined : earlier.find((other) => other.port.name === name)?.at;
    const printed = `{Name:${name} HostPort:0 ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
    return [
      ...(hostIP !== "" && hostPort === 0 ? [`${at}: hostIP set without hostPort: ${printed}`] : []),
      ...earlier.flatMap((other) => {
        const clash =
          other.port.containerPort === containerPort && (other.port.protocol ?? "TCP") === protocol ? clashOf(port, other.port) : undefined;
        return clash === undefined ? [] : [`${at}: ${clash} port definition with ${other.at}`];
      }),
      ...(namesake === undefined
        ? []
        : [`${at}: duplicate port name "${name}" with ${namesake}, services and probes that select ports by name will use ${namesake}`]),
    ];
  });
}

function clashOf(a: corev1.ContainerPort, b: corev1.ContainerPort): string | undefined {
  if (a.hostIP === b.hostIP && a.hostPort === b.hostPort) return "duplicate";
  if (!a.hostPort || !b.hostPort) return "overlapping";
  return a.hostPort === b.hostPort && !(a.hostIP && b.hostIP) ? "dangerously ambiguous" : undefined;
}

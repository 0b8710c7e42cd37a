// What hardened pods promise beside: no root, no further rights. Source: k8s.io/pod-security-admission policy/check_*.go, level restricted.
import type { corev1 } from "@lenj/proto/k8s";
import { checkProcMount, isKnownProfile, unknownSeccompProfiles } from "./baseline.js";
import {
  badContainers,
  containersOf,
  exceptInUserNamespace,
  exceptOnWindows,
  nameContainers,
  type PodFacts,
  plural,
  quoted,
  type Rule,
  settersOf,
  sorted,
  type Violation,
} from "./rule.js";

const harmlessVolumes = new Set([
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "image",
  "persistentVolumeClaim",
  "projected",
  "secret",
]);

export const restrictedRules: readonly Rule[] = [
  { id: "allowPrivilegeEscalation", from: 8, until: 25, check: checkEscalation },
  { id: "allowPrivilegeEscalation", from: 25, check: exceptOnWindows(checkEscalation) },
  { id: "capabilities_restricted", from: 22, until: 25, replaces: "capabilities_baseline", check: checkCapabilities },
  { id: "capabilities_restricted", from: 25, replaces: "capabilities_baseline", check: exceptOnWindows(checkCapabilities) },
  { id: "procMount_restricted", from: 35, replaces: "procMount", check: checkProcMount },
  { id: "restrictedVolumes", from: 0, replaces: "hostPathVolumes", check: checkVolumes },
  { id: "runAsNonRoot", from: 0, until: 35, check: checkNonRoot },
  { id: "runAsNonRoot", from: 35, check: exceptInUserNamespace(checkNonRoot) },
  { id: "runAsUser", from: 23, until: 35, check: checkUser },
  { id: "runAsUser", from: 35, check: exceptInUserNamespace(checkUser) },
  { id: "seccompProfile_restricted", from: 19, until: 25, replaces: "seccompProfile_baseline", check: checkSeccomp },
  { id: "seccompProfile_restricted", from: 25, replaces: "seccompProfile_baseline", check: exceptOnWindows(checkSeccomp) },
];

function checkEscalation({ spec }: PodFacts): Violation | undefined {
  const bad = badContainers(spec, ({ securityContext }) => securityContext?.allowPrivilegeEscalation !== false);
  if (bad.length === 0) return undefined;
  return {
    reason: "allowPrivilegeEscalation != false",
    detail: `${nameContainers(bad)} must set securityContext.allowPrivilegeEscalation=false`,
  };
}

function checkCapabilities({ spec }: PodFacts): Violation | undefined {
  const keeping = badContainers(spec, ({ securityContext }) => securityContext?.capabilities?.drop?.includes("ALL") !== true);
  const more = ({ securityContext }: corev1.Container): string[] =>
    (securityContext?.capabilities?.add ?? []).filter((name) => name !== "NET_BIND_SERVICE");
  const adding = badContainers(spec, (container) => more(container).length > 0);
  const details = [
    ...(keeping.length === 0 ? [] : [`${nameContainers(keeping)} must set securityContext.capabilities.drop=["ALL"]`]),
    ...(adding.length === 0
      ? []
      : [
          `${nameContainers(adding)} must not include ${quoted(sorted(containersOf(spec).flatMap(more)))} in securityContext.capabilities.add`,
        ]),
  ];
  return details.length === 0 ? undefined : { reason: "unrestricted capabilities", detail: details.join("; ") };
}

function checkVolumes({ spec }: PodFacts): Violation | undefined {
  const typeOf = (volume: corev1.Volume): string => Object.keys(volume).find((field) => field !== "name") ?? "unknown";
  const bad = (spec.volumes ?? []).filter((volume) => !harmlessVolumes.has(typeOf(volume)));
  if (bad.length === 0) return undefined;
  const types = sorted(bad.map(typeOf));
  const volumes = `${plural(bad.length, "volume")} ${quoted(bad.map(({ name = "" }) => name))} ${plural(bad.length, "uses", "use")}`;
  return {
    reason: "restricted volume types",
    detail: `${volumes} ${plural(types.length, "restricted volume type")} ${quoted(types)}`,
  };
}

function checkNonRoot({ spec }: PodFacts): Violation | undefined {
  const reason = "runAsNonRoot != true";
  const setters = settersOf(spec, ({ runAsNonRoot }) => runAsNonRoot === false);
  if (setters !== undefined) return { reason, detail: `${setters} must not set securityContext.runAsNonRoot=false` };
  if (spec.securityContext?.runAsNonRoot === true) return undefined;
  const silent = badContainers(spec, ({ securityContext }) => securityContext?.runAsNonRoot === undefined);
  if (silent.length === 0) return undefined;
  return { reason, detail: `pod or ${nameContainers(silent)} must set securityContext.runAsNonRoot=true` };
}

function checkUser({ spec }: PodFacts): Violation | undefined {
  const setters = settersOf(spec, ({ runAsUser }) => runAsUser !== undefined && Number(runAsUser) === 0);
  return setters === undefined ? undefined : { reason: "runAsUser=0", detail: `${setters} must not set runAsUser=0` };
}

function checkSeccomp({ spec }: PodFacts): Violation | undefined {
  const unknown = unknownSeccompProfiles(spec);
  if (unknown !== undefined || isKnownProfile(spec.securityContext?.seccompProfile?.type)) return unknown;
  const silent = badContainers(spec, ({ securityContext }) => securityContext?.seccompProfile === undefined);
  if (silent.length === 0) return undefined;
  return {
    reason: "seccompProfile",
    detail: `pod or ${nameContainers(silent)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"`,
  };
}

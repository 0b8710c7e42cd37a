// Security contexts. Source: kubernetes pkg/apis/core/validation (ValidateSecurityContext, validatePodSpecSecurityContext).
import { duplicate, type FieldError, type FieldPath, forbidden, invalid, notSupported, required, tooLong } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { checkEach, checkLocalDescendingPath, checkOptionalOneOf, checkRange } from "../../../validation/checks.js";
import { placedContainers } from "./containers.js";

const idMax = 2 ** 31 - 1;

export function validatePodSecurityContext(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const context = spec.securityContext ?? {};
  const at = path.child("securityContext");
  const errors = [
    ...checkRange(context.fsGroup, at.child("fsGroup"), 0, idMax),
    ...checkRange(context.runAsUser, at.child("runAsUser"), 0, idMax),
    ...checkRange(context.runAsGroup, at.child("runAsGroup"), 0, idMax),
    ...checkEach(context.supplementalGroups, at.child("supplementalGroups"), (group, where) => checkRange(group, where, 0, idMax)),
  ];
  if (spec.shareProcessNamespace === true && spec.hostPID === true) {
    errors.push(invalid(at.child("shareProcessNamespace"), true, "ShareProcessNamespace and HostPID cannot both be enabled"));
  }
  return [
    ...errors,
    ...validateSysctls(spec, context.sysctls, at.child("sysctls")),
    ...checkOptionalOneOf(context.fsGroupChangePolicy, at.child("fsGroupChangePolicy"), ["Always", "OnRootMismatch"]),
    ...validateSeccomp(context.seccompProfile, at.child("seccompProfile")),
    ...validateAppArmor(context.appArmorProfile, at.child("appArmorProfile")),
    ...checkOptionalOneOf(context.supplementalGroupsPolicy, at.child("supplementalGroupsPolicy"), ["Merge", "Strict"]),
    ...checkOptionalOneOf(context.seLinuxChangePolicy, at.child("seLinuxChangePolicy"), [
      ...(hasFeature("SELinuxMount") ? ["MountOption"] : []),
      "Recursive",
    ]),
    ...(spec.hostUsers === false ? validateOwnUsers(spec, path) : []),
  ];
}

/** What is the node's cannot be used by users of the pod's own. The capitals are upstream's. */
function validateOwnUsers(spec: corev1.PodSpec, path: FieldPath): FieldError[] {
  const shared = Object.entries({ hostNetwork: spec.hostNetwork, HostPID: spec.hostPID, HostIPC: spec.hostIPC });
  return [
    ...shared.flatMap(([field, isShared]) => (isShared === true ? [path.child(field)] : [])),
    ...placedContainers(spec, path).flatMap(({ container, at }) =>
      container.volumeDevices?.length && hasFeature("userNamespacesExcludeDevices") ? [at.child("volumeDevices")] : [],
    ),
  ].map((at) => forbidden(at, "when `hostUsers` is false"));
}

const sysctlSource = "([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?";
const sysctlPattern = new RegExp(`^${sysctlSource}$`);

function validateSysctls(spec: corev1.PodSpec, sysctls: readonly corev1.Sysctl[] | undefined, path: FieldPath): FieldError[] {
  const seen = new Set<string>();
  return checkEach(sysctls, path, ({ name }, position) => {
    const at = position.child("name");
    const errors: FieldError[] = [];
    if (!name) errors.push(required(at));
    else if (name.length > 253 || !sysctlPattern.test(name))
      errors.push(invalid(at, name, `must have at most 253 characters and match regex ^${sysctlSource}$`));
    else if (seen.has(name)) errors.push(duplicate(at, name));
    seen.add(name);
    const normal = (name ?? "").replaceAll("/", ".");
    if (spec.hostNetwork === true && normal.startsWith("net."))
      errors.push(invalid(at, name, "may not be specified when 'hostNetwork' is true"));
    if (spec.hostIPC === true && /^(kernel\.(sem|shm(all|max|mni|_rmid_forced)?|msg(max|mnb|mni)?)$|fs\.mqueue\.)/.test(normal))
      errors.push(invalid(at, name, "may not be specified when 'hostIPC' is true"));
    return errors;
  });
}

export function validateContainerSecurityContext(
  context: corev1.SecurityContext | undefined,
  path: FieldPath,
  hostUsers: boolean,
): FieldError[] {
  if (context === undefined) return [];
  const errors = [
    ...checkRange(context.runAsUser, path.child("runAsUser"), 0, idMax),
    ...checkRange(context.runAsGroup, path.child("runAsGroup"), 0, idMax),
  ];
  if (context.procMount !== undefined) {
    if (context.procMount !== "Default" && context.procMount !== "Unmasked")
      errors.push(notSupported(path.child("procMount"), context.procMount, ["Default", "Unmasked"]));
    if (hostUsers && context.procMount === "Unmasked")
      errors.push(invalid(path.child("procMount"), context.procMount, "`hostUsers` must be false to use `Unmasked`"));
  }
  errors.push(...validateSeccomp(context.seccompProfile, path.child("seccompProfile")));
  if (context.allowPrivilegeEscalation === false) {
    if (context.privileged === true)
      errors.push(invalid(path, context, "cannot set `allowPrivilegeEscalation` to false and `privileged` to true"));
    if (context.capabilities?.add?.includes("CAP_SYS_ADMIN"))
      errors.push(invalid(path, context, "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN"));
  }
  return [...errors, ...validateAppArmor(context.appArmorProfile, path.child("appArmorProfile"))];
}

const profileTypes = ["Localhost", "RuntimeDefault", "Unconfined"];

function validateSeccomp(profile: corev1.SeccompProfile | undefined, path: FieldPath): FieldError[] {
  if (profile === undefined) return [];
  const errors = profile.type
    ? checkOptionalOneOf(profile.type, path.child("type"), profileTypes)
    : [required(path.child("type"), "type is required when seccompProfile is set")];
  const at = path.child("localhostProfile");
  if (profile.type !== "Localhost")
    return profile.localhostProfile === undefined
      ? errors
      : [...errors, invalid(at, profile, "can only be set when seccomp type is Localhost")];
  if (profile.localhostProfile === undefined) return [...errors, required(at, "must be set when seccomp type is Localhost")];
  return [...errors, ...checkLocalDescendingPath(profile.localhostProfile, at)];
}

function validateAppArmor(profile: corev1.AppArmorProfile | undefined, path: FieldPath): FieldError[] {
  if (profile === undefined) return [];
  const at = path.child("localhostProfile");
  if (!profile.type) return [required(path.child("type"), "type is required when appArmorProfile is set")];
  const errors = checkOptionalOneOf(profile.type, path.child("type"), profileTypes);
  if (profile.type !== "Localhost")
    return profile.localhostProfile === undefined || errors.length > 0
      ? errors
      : [invalid(at, profile.localhostProfile, "can only be set when AppArmor type is Localhost")];
  if (profile.localhostProfile === undefined) return [...errors, required(at, "must be set when AppArmor type is Localhost")];
  if (profile.localhostProfile.trim() !== profile.localhostProfile)
    errors.push(invalid(at, profile.localhostProfile, "must not be padded with whitespace"));
  else if (profile.localhostProfile === "") errors.push(required(at, "must be set when AppArmor type is Localhost"));
  return profile.localhostProfile.length > 4095 ? [...errors, tooLong(at, 4095)] : errors;
}

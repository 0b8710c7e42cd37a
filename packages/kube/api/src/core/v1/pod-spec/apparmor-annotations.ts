// AppArmor profiles as older manifests name them: by an annotation for each container. Nodes read only the field.
// Source: kubernetes pkg/registry/core/pod/strategy.go (applyAppArmorVersionSkew), pkg/apis/core/validation.
import { type FieldError, FieldPath, invalid, type RequestContext, semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { placedContainers } from "./containers.js";

export const appArmorPrefix = "container.apparmor.security.beta.kubernetes.io/";
const localPrefix = "localhost/";

/** Pairs of a container's name and its annotation. */
function annotationsOf({ metadata }: corev1.PodTemplateSpec): [name: string, text: string][] {
  return Object.entries(metadata?.annotations ?? {}).flatMap(([key, text]) =>
    key.startsWith(appArmorPrefix) ? [[key.slice(appArmorPrefix.length), text] as [string, string]] : [],
  );
}

/** Undefined: the text names none. */
export function parseProfile(text: string): corev1.AppArmorProfile | undefined {
  if (text === "unconfined") return { type: "Unconfined" };
  if (text === "runtime/default") return { type: "RuntimeDefault" };
  const localhostProfile = text.startsWith(localPrefix) ? text.slice(localPrefix.length) : "";
  return localhostProfile === "" ? undefined : { type: "Localhost", localhostProfile };
}

/** Gives the containers of a new pod the profiles that only annotations name. */
export function adoptAppArmorAnnotations(pod: corev1.Pod, warn?: RequestContext["warn"]): void {
  const { spec } = pod;
  if (spec === undefined || spec.os?.name === "windows") return;
  for (const text of appArmorAnnotationWarnings(pod, FieldPath.of("metadata", "annotations"))) warn?.(text);
  for (const [name, text] of annotationsOf(pod)) {
    const profile = parseProfile(text);
    const found = placedContainers(spec, FieldPath.of("spec")).find(({ container }) => container.name === name);
    if (found === undefined || profile === undefined || semanticEqual(profile, spec.securityContext?.appArmorProfile)) continue;
    // The field would not take this name.
    if (profile.localhostProfile !== profile.localhostProfile?.trim()) continue;
    (found.container.securityContext ??= {}).appArmorProfile ??= profile;
  }
}

/** The opposite direction, which served kubelets that did not know the field. */
export function annotateAppArmorProfiles(pod: corev1.Pod): void {
  const { spec } = pod;
  if (hasFeature("appArmorFieldsWithoutAnnotations") || spec === undefined || spec.os?.name === "windows") return;
  for (const { name, securityContext } of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
    const profile = securityContext?.appArmorProfile ?? spec.securityContext?.appArmorProfile;
    if (profile === undefined) continue;
    const text = { Unconfined: "unconfined", RuntimeDefault: "runtime/default", Localhost: localPrefix + profile.localhostProfile }[
      profile.type
    ];
    ((pod.metadata ??= {}).annotations ??= {})[appArmorPrefix + name] ??= text;
  }
}

/** Of a pod or a template. */
export function validateAppArmorAnnotations(pod: corev1.PodTemplateSpec, path: FieldPath): FieldError[] {
  return annotationsOf(pod).flatMap(([name, text]) => {
    const at = path.key(appArmorPrefix + name);
    const isKnown = placedContainers(pod.spec ?? { containers: [] }, path).some(({ container }) => container.name === name);
    const isValid = parseProfile(text) !== undefined || text === "" || text === localPrefix;
    return [
      ...(isKnown ? [] : [invalid(at, name, "container not found")]),
      ...(isValid ? [] : [invalid(at, text, `invalid AppArmor profile name: ${JSON.stringify(text)}`)]),
    ];
  });
}

export function appArmorAnnotationWarnings(pod: corev1.PodTemplateSpec, annotationsPath: FieldPath): string[] {
  const { spec = { containers: [] } } = pod;
  // An annotation that only repeats a field is harmless.
  const isNeeded = ([name, text]: [string, string]): boolean =>
    placedContainers(spec, annotationsPath).some(
      ({ container }) => container.name === name && container.securityContext?.appArmorProfile === undefined,
    ) &&
    (spec.securityContext?.appArmorProfile === undefined || !semanticEqual(parseProfile(text), spec.securityContext.appArmorProfile));
  return annotationsOf(pod)
    .filter(isNeeded)
    .map(([name]) => `${annotationsPath.key(appArmorPrefix + name)}: deprecated since v1.30; use the "appArmorProfile" field instead`);
}

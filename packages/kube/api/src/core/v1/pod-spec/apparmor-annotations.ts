// AppArmor profiles as older manifests name them: by an annotation for each container. Nodes read only the field.
// Source: kubernetes pkg/registry/core/pod/strategy.go (applyAppArmorVersionSkew), pkg/apis/core/validation.
import { type FieldError, FieldPath, forbidden, invalid, semanticEqual } from "@lenj/apimachinery";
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
function parseProfile(text: string): corev1.AppArmorProfile | undefined {
  if (text === "unconfined") return { type: "Unconfined" };
  if (text === "runtime/default") return { type: "RuntimeDefault" };
  const localhostProfile = text.startsWith(localPrefix) ? text.slice(localPrefix.length) : "";
  return localhostProfile === "" ? undefined : { type: "Localhost", localhostProfile };
}

/** Gives the containers of a new pod the profiles that only annotations name. */
export function adoptAppArmorAnnotations(pod: corev1.Pod): void {
  const { spec } = pod;
  if (spec === undefined || spec.os?.name === "windows") return;
  for (const [name, text] of annotationsOf(pod)) {
    const profile = parseProfile(text);
    const found = placedContainers(spec, FieldPath.of("spec")).find(({ container }) => container.name === name);
    if (found === undefined || profile === undefined || semanticEqual(profile, spec.securityContext?.appArmorProfile)) continue;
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
export function validateAppArmorAnnotations(pod: corev1.PodTemplateSpec, annotationsPath: FieldPath, specPath: FieldPath): FieldError[] {
  const errors = annotationsOf(pod).flatMap(([name, text]) => {
    const at = annotationsPath.key(appArmorPrefix + name);
    const found = placedContainers(pod.spec ?? { containers: [] }, specPath).find(({ container }) => container.name === name);
    if (found === undefined) return [invalid(at, name, "container not found")];
    const profile = parseProfile(text);
    if (profile === undefined && text !== "" && text !== localPrefix)
      return [invalid(at, text, `invalid AppArmor profile name: ${JSON.stringify(text)}`)];
    const field = found.container.securityContext?.appArmorProfile;
    if (field === undefined || semanticEqual(field, profile)) return [];
    const [part, word] = field.type === profile?.type ? ["localhostProfile", "profile"] : ["type", "type"];
    return [forbidden(found.at.child("securityContext", "appArmorProfile", part), `apparmor ${word} in annotation and field must match`)];
  });
  return errors;
}

export function appArmorAnnotationWarnings(pod: corev1.PodTemplateSpec, annotationsPath: FieldPath): string[] {
  return annotationsOf(pod).map(
    ([name]) => `${annotationsPath.key(appArmorPrefix + name)}: deprecated since v1.30; use the "appArmorProfile" field instead`,
  );
}

// One rule of the Pod Security Standards, and how violations are put into words. Texts are upstream's: clients and tests match on them.
import type { corev1 } from "@lenj/proto/k8s";

export interface PodFacts {
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: corev1.PodSpec;
}

export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

export interface Rule {
  readonly id: string;
  /** Minor version of the policy with which it came. */
  readonly from: number;
  /** The first without it. */
  readonly until?: number;
  /** Baseline rules that this restricted one says more strictly. */
  readonly replaces?: string;
  check(pod: PodFacts): Violation | undefined;
}

type SecurityContext = corev1.SecurityContext & corev1.PodSecurityContext;

/** In the order in which upstream names them. */
export function containersOf({ initContainers = [], containers = [], ephemeralContainers = [] }: corev1.PodSpec): corev1.Container[] {
  return [...initContainers, ...containers, ...(ephemeralContainers as corev1.Container[])];
}

export const plural = (count: number, one: string, many = `${one}s`): string => (count === 1 ? one : many);

export const quoted = (items: Iterable<string>): string => [...items].map((item) => `"${item}"`).join(", ");

export const sorted = (items: Iterable<string>): string[] => [...new Set(items)].sort();

export const nameContainers = (names: readonly string[]): string => `${plural(names.length, "container")} ${quoted(names)}`;

export function badContainers(spec: corev1.PodSpec, isBad: (container: corev1.Container) => boolean): string[] {
  return containersOf(spec)
    .filter(isBad)
    .map(({ name = "" }) => name);
}

/** Who sets something bad in a securityContext, such as `pod and container "a"`; undefined: nobody does. */
export function settersOf(spec: corev1.PodSpec, isBad: (context: Partial<SecurityContext>) => boolean): string | undefined {
  const isBadPod = spec.securityContext !== undefined && isBad(spec.securityContext);
  const names = badContainers(spec, ({ securityContext }) => securityContext !== undefined && isBad(securityContext));
  const setters = [...(isBadPod ? ["pod"] : []), ...(names.length > 0 ? [nameContainers(names)] : [])];
  return setters.length === 0 ? undefined : setters.join(" and ");
}

/** Windows has no such thing, and validation sees to it that nobody asks for it there. */
export const exceptOnWindows =
  (check: Rule["check"]): Rule["check"] =>
  (pod) =>
    pod.spec.os?.name === "windows" ? undefined : check(pod);

/** Root in a user namespace is nobody outside of it. */
export const exceptInUserNamespace =
  (check: Rule["check"]): Rule["check"] =>
  (pod) =>
    pod.spec.hostUsers === false ? undefined : check(pod);

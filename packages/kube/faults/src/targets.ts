// Targets that are Kubernetes objects, "pod/NAMESPACE/NAME" and "serviceaccount/NAMESPACE/NAME", and the selection of pods.
import type { Random } from "@lenj/base";

/** "lab" is a process, node or host of the lab itself. */
export type TargetScope = "lab" | "pod" | "service account";

export interface NamespacedName {
  readonly namespace: string;
  readonly name: string;
}

export function scopeOf(target: string): TargetScope {
  if (target.startsWith("pod/")) return "pod";
  return target.startsWith("serviceaccount/") ? "service account" : "lab";
}

function parseTarget(kind: string, target: string): NamespacedName | undefined {
  const [, givenKind, namespace = "default", name = ""] = /^(\w+)\/(?:([a-z0-9-]+)\/)?([a-z0-9][a-z0-9.-]*)$/.exec(target) ?? [];
  return givenKind === kind ? { namespace, name } : undefined;
}

export const podTarget = (namespace: string, name: string): string => `pod/${namespace}/${name}`;
export const serviceAccountTarget = (namespace: string, name: string): string => `serviceaccount/${namespace}/${name}`;

/** "pod/NAME" is in the default namespace. Undefined for any other kind of target. */
export const parsePodTarget = (target: string): NamespacedName | undefined => parseTarget("pod", target);
export const parseServiceAccountTarget = (target: string): NamespacedName | undefined => parseTarget("serviceaccount", target);

/** Adds the namespace to "pod/NAME" and "serviceaccount/NAME". Other targets stay as they are. */
export const qualifyTarget = (target: string, namespace = "default"): string =>
  target.replace(/^(pod|serviceaccount)\/(?=[^/]+$)/, (prefix) => `${prefix}${namespace}/`);

/** Selects among running pods. The filters apply in the order `selector`, `where`, `namedBy`, `pick`. */
export interface PodSelection {
  /** Default: "default". */
  readonly namespace?: string;
  /** A label selector, such as "app=redis,tier!=cache". Default: all pods of the namespace. */
  readonly selector?: string;
  /** "one" (default), "all", a number such as "3" (at most that many), or a percentage such as "30%" (rounded down, at least one). */
  readonly pick?: string;
  /** A command that is run in each candidate. Keeps those in which it exits with 0. */
  readonly where?: readonly string[];
  /** A command that is run in the candidates. Keeps the pod that most of their outputs name, by its name, DNS name or IP address. */
  readonly namedBy?: readonly string[];
  /** The container in which the commands run. Default: the first. */
  readonly container?: string;
  /** The same seed picks the same pods from the same candidates. Default: random. */
  readonly seed?: number;
}

/** How many of `candidates` pods `pick` means. Undefined if `pick` is invalid. */
export function pickCount(pick: string, candidates: number): number | undefined {
  if (pick === "all") return candidates;
  if (pick === "one" || /^[1-9]\d*$/.test(pick)) return Math.min(candidates, pick === "one" ? 1 : Number(pick));
  const percent = Number(/^(\d+(?:\.\d+)?)%$/.exec(pick)?.[1]);
  return percent > 0 && percent <= 100 ? Math.min(candidates, Math.max(1, Math.floor((candidates * percent) / 100))) : undefined;
}

/** `count` of the candidates, in their order. */
export function sample<T>(candidates: readonly T[], count: number, random: Random): T[] {
  const kept = [...candidates];
  while (kept.length > count) kept.splice(random.below(kept.length), 1);
  return kept;
}

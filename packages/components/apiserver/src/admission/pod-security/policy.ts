// What a namespace's labels ask of its pods, and whether a pod keeps to it. Pure.
// Source: k8s.io/pod-security-admission api/helpers.go, policy/registry.go.

import { type FieldError, FieldPath, invalid } from "@lenj/apimachinery";
import { kubernetesRelease } from "@lenj/base";
import { baselineRules } from "./baseline.js";
import { restrictedRules } from "./restricted.js";
import type { PodFacts, Rule } from "./rule.js";

export const labelPrefix = "pod-security.kubernetes.io/";
const levels = ["privileged", "baseline", "restricted"] as const;
export const modes = ["enforce", "audit", "warn"] as const;

export interface Standard {
  readonly level: (typeof levels)[number];
  /** "latest" or "v1.x". */
  readonly version: string;
}

export interface PodPolicy {
  readonly enforce: Standard;
  readonly audit: Standard;
  readonly warn: Standard;
}

const anything: Standard = { level: "privileged", version: "latest" };
/** Where neither a label nor the server's configuration says otherwise. */
export const openPolicy: PodPolicy = { enforce: anything, audit: anything, warn: anything };

/** What holds for all namespaces, and who is left alone. */
export interface PodSecurityConfiguration {
  readonly defaults: PodPolicy;
  readonly exemptions: { readonly [Of in "usernames" | "namespaces" | "runtimeClasses"]: ReadonlySet<string> };
}

export const strictness = ({ level }: Standard): number => levels.indexOf(level);

export const formatStandard = ({ level, version }: Standard): string => `${level}:${version}`;

export const parseLevel = (text: string | undefined): Standard["level"] | undefined => levels.find((level) => level === text);

export const isVersion = (text: string): boolean => text === "latest" || /^v1\.(0|[1-9][0-9]*)$/.test(text);

/** Where labels cannot be read, the strictest is enforced, and nothing is told. */
export function policyOf(
  labels: Readonly<Record<string, string>> = {},
  defaults = openPolicy,
): { readonly policy: PodPolicy; readonly errors: FieldError[] } {
  const errors: FieldError[] = [];
  const refuse = (label: string, value: string, why: string): void => {
    errors.push(invalid(FieldPath.of("metadata", "labels").key(label), value, why));
  };
  const read = (mode: keyof PodPolicy, unreadable: Standard["level"]): Standard => {
    const level = labels[labelPrefix + mode];
    const known = parseLevel(level);
    if (level !== undefined && known === undefined) refuse(labelPrefix + mode, level, `must be one of ${levels.join(", ")}`);
    const versionLabel = `${labelPrefix}${mode}-version`;
    const version = labels[versionLabel] ?? defaults[mode].version;
    if (!isVersion(version)) refuse(versionLabel, version, 'must be "latest" or "v1.x"');
    return { level: known ?? (level === undefined ? defaults[mode].level : unreadable), version: isVersion(version) ? version : "latest" };
  };
  const enforce = read("enforce", "restricted");
  const audit = read("audit", "privileged");
  const warn = read("warn", "privileged");
  const isEnforceRead = parseLevel(labels[`${labelPrefix}enforce`]) !== undefined;
  // Deployments are not refused, so their authors learn from a warning that their pods would be.
  const follows = labels[`${labelPrefix}warn`] === undefined && isEnforceRead && strictness(enforce) > strictness(warn);
  const warnVersion = labels[`${labelPrefix}warn-version`] === undefined ? enforce.version : warn.version;
  return { policy: { enforce, audit, warn: follows ? { level: enforce.level, version: warnVersion } : warn }, errors };
}

export interface Finding {
  /** Reasons alone. */
  readonly reasons: string;
  /** Reasons with their details. */
  readonly details: string;
}

/** Undefined: the pod keeps to the standard. */
export function findViolations(standard: Standard, pod: PodFacts, release = kubernetesRelease): Finding | undefined {
  const violations = rulesOf(standard, release).flatMap((rule) => rule.check(pod) ?? []);
  if (violations.length === 0) return undefined;
  return {
    reasons: violations.map(({ reason }) => reason).join(", "),
    details: violations.map(({ reason, detail }) => `${reason} (${detail})`).join(", "),
  };
}

function rulesOf({ level, version }: Standard, release: string): readonly Rule[] {
  if (level === "privileged") return [];
  // A release does not know the rules of later ones.
  const minor = Math.min(...[version, release].map((text) => Number(text.split(".")[1] ?? Number.POSITIVE_INFINITY)));
  const isCurrent = ({ from, until = Number.POSITIVE_INFINITY }: Rule): boolean => from <= minor && minor < until;
  const baseline = baselineRules.filter(isCurrent);
  if (level === "baseline") return baseline;
  const restricted = restrictedRules.filter(isCurrent);
  const replaced = new Set(restricted.map(({ replaces }) => replaces));
  return [...baseline.filter(({ id }) => !replaced.has(id)), ...restricted];
}

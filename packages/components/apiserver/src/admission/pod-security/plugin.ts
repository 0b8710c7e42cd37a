// Holds pods to the standard that their namespace's labels name: refuses them, or tells the client or the audit log.
// Source: k8s.io/pod-security-admission admission/admission.go.

import { formatFieldError, newForbidden, newInternalError, newInvalid } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { templateAt, templatePathOf } from "../pod-templates.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "../ports.js";
import { aggregate } from "../refusal.js";
import {
  type Finding,
  findViolations,
  formatStandard,
  labelPrefix,
  modes,
  openPolicy,
  type PodPolicy,
  type PodSecurityConfiguration,
  policyOf,
  type Standard,
  strictness,
} from "./policy.js";
import { containersOf, type PodFacts } from "./rule.js";

type Pod = KubeObject & corev1.Pod;
type Namespace = KubeObject & corev1.Namespace;
type Check = (standard: Standard, pod: PodFacts) => Finding | undefined;

const namespaces = { group: "", resource: "namespaces" };
const pods = { group: "", resource: "pods" };
/** Pods that are looked at when a namespace becomes stricter. */
const checkedPodsMax = 3_000;
const harmlessSubresources = new Set(["exec", "attach", "binding", "eviction", "log", "portforward", "proxy", "status"]);

const nobody: PodSecurityConfiguration["exemptions"] = { usernames: new Set(), namespaces: new Set(), runtimeClasses: new Set() };

export interface PodSecurityObserver {
  /** Without a result, the write was exempt. */
  readonly onPodSecurity?: (write: AdmissionAttributes, result?: Evaluation) => void;
}

interface Evaluation {
  readonly decision: "allow" | "deny";
  readonly mode: keyof PodPolicy;
  readonly standard: Standard;
}

export function podSecurity({
  reader,
  podSecurity: configuration,
  onPodSecurity,
  emulation,
}: AdmissionDependencies & PodSecurityObserver): AdmissionPlugin {
  const { defaults = openPolicy, exemptions = nobody } = configuration ?? {};
  const check: Check = (standard, pod) => findViolations(standard, pod, emulation?.release);
  const hasExemptClass = ({ spec }: Pick<Pod, "spec">): boolean => exemptions.runtimeClasses.has(spec?.runtimeClassName ?? "");
  const exempt = (write: AdmissionAttributes, by: string): void => {
    write.addAuditAnnotation(`${labelPrefix}exempt`, by);
    onPodSecurity?.(write);
  };
  const namespaceOf = async ({ namespace, signal }: AdmissionAttributes): Promise<Namespace> => {
    const found =
      reader.get<Namespace>(namespaces, undefined, namespace) ??
      (await reader.getFresh<Namespace>(namespaces, undefined, namespace, signal));
    if (found === undefined) throw newInternalError(new Error(`failed to lookup namespace "${namespace}"`));
    return found;
  };
  const namespaceWarnings = (write: AdmissionAttributes): string[] => {
    const policy = policyToAnnounce(write, defaults);
    if (policy === undefined) return [];
    if (exemptions.namespaces.has(write.name)) return exemptionWarnings(write, policy, defaults);
    const existing = reader.list<Pod>(pods, write.name).filter((pod) => !hasExemptClass(pod));
    return write.operation === "CREATE" ? [] : warningsAbout(write.name, existing, policy.enforce, check);
  };
  return {
    name: "PodSecurity",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: async (write) => {
      const { resource, subresource, object } = write;
      const count = (result: Evaluation): void => onPodSecurity?.(write, result);
      const of = `${resource.group}/${resource.resource}`;
      if (of === "/namespaces" && subresource === "") {
        for (const text of namespaceWarnings(write)) write.addWarning(text);
        return;
      }
      const isPod = of === "/pods" && !harmlessSubresources.has(subresource);
      const path = templatePathOf(write);
      const pod = isPod ? (object as Pod) : path === undefined ? undefined : templateAt(path, object);
      if (pod === undefined) return;
      if (exemptions.namespaces.has(write.namespace)) return exempt(write, "namespace");
      if (exemptions.usernames.has(write.user.username)) return exempt(write, "user");
      const isJudged = !isPod || write.operation === "CREATE" || hasOtherPrograms(pod, write.oldObject as Pod);
      const namespace = isJudged ? await namespaceOf(write) : reader.get<Namespace>(namespaces, undefined, write.namespace);
      const { policy, errors } = policyOf(namespace?.metadata?.labels, defaults);
      if (errors.length === 0 && modes.every((mode) => policy[mode].level === "privileged" || (mode === "enforce" && !isPod))) {
        if (!isPod) return;
        write.addAuditAnnotation(`${labelPrefix}enforce-policy`, "privileged:latest");
        return count({ decision: "allow", mode: "enforce", standard: policy.enforce });
      }
      if (!isJudged) return;
      if (hasExemptClass(pod)) return exempt(write, "runtimeClass");
      if (errors.length > 0)
        write.addAuditAnnotation(`${labelPrefix}error`, `Failed to parse policy: ${aggregate(errors.map(formatFieldError))}`);
      judge(write, policy, (standard) => check(standard, factsOf(pod)), isPod, count);
    },
  };
}

function judge(
  write: AdmissionAttributes,
  policy: PodPolicy,
  check: (standard: Standard) => Finding | undefined,
  isEnforced: boolean,
  count: (result: Evaluation) => void,
): void {
  const { enforce, audit, warn } = policy;
  const found = new Map<string, Finding | undefined>();
  const find = (mode: keyof PodPolicy): Finding | undefined => {
    const standard = policy[mode];
    const key = formatStandard(standard);
    if (!found.has(key)) found.set(key, check(standard));
    const finding = found.get(key);
    if (finding !== undefined || mode === "enforce") count({ decision: finding ? "deny" : "allow", mode, standard });
    return finding;
  };
  if (isEnforced) write.addAuditAnnotation(`${labelPrefix}enforce-policy`, formatStandard(enforce));
  const audited = find("audit");
  if (audited !== undefined)
    write.addAuditAnnotation(`${labelPrefix}audit-violations`, `would violate PodSecurity "${formatStandard(audit)}": ${audited.details}`);
  const refused = isEnforced ? find("enforce") : undefined;
  if (refused !== undefined)
    throw newForbidden(
      write.resource,
      write.name || (write.object?.metadata?.name ?? ""),
      `violates PodSecurity "${formatStandard(enforce)}": ${refused.details}`,
    );
  const warned = find("warn");
  if (warned !== undefined) write.addWarning(`would violate PodSecurity "${formatStandard(warn)}": ${warned.details}`);
}

/** Refuses new mistakes in a namespace's labels. Returns the policy of a new namespace, or one that may forbid more than before. */
function policyToAnnounce(write: AdmissionAttributes, defaults: PodPolicy): PodPolicy | undefined {
  const { policy, errors } = policyOf(write.object?.metadata?.labels, defaults);
  const before = write.operation === "UPDATE" ? policyOf(write.oldObject?.metadata?.labels, defaults) : undefined;
  const isKnownProblem = before !== undefined && JSON.stringify(before.errors) === JSON.stringify(errors);
  if (errors.length > 0 && !isKnownProblem) throw newInvalid({ group: "", kind: "Namespace" }, write.name, errors);
  if (before === undefined) return policy;
  const { enforce } = policy;
  const old = before.policy.enforce;
  const isStricter = enforce.version === old.version ? strictness(enforce) > strictness(old) : enforce.level !== "privileged";
  return isStricter ? policy : undefined;
}

function exemptionWarnings({ name, object }: AdmissionAttributes, policy: PodPolicy, defaults: PodPolicy): string[] {
  const effectOf = (of: PodPolicy): string => modes.map((mode) => (of[mode].level === "privileged" ? "" : formatStandard(of[mode]))).join();
  if ([openPolicy, defaults].some((other) => effectOf(other) === effectOf(policy))) return [];
  const labels = object?.metadata?.labels ?? {};
  const ignored = modes
    .filter((mode) => policy[mode].level !== "privileged" && (labelPrefix + mode in labels || `${labelPrefix}${mode}-version` in labels))
    .map((mode) => `${mode}=${formatStandard(policy[mode])}`);
  return [`namespace "${name}" is exempt from Pod Security, and the policy (${ignored.join(", ")}) will be ignored`];
}

function warningsAbout(namespace: string, all: readonly Pod[], standard: Standard, check: Check): string[] {
  const checked = all.slice(0, checkedPodsMax);
  const names = new Map<string, string[]>();
  for (const pod of checked) {
    const reasons = check(standard, factsOf(pod))?.reasons;
    if (reasons !== undefined) names.set(reasons, [...(names.get(reasons) ?? []), pod.metadata?.name ?? ""]);
  }
  const lines = [...names].map(([reasons, violating]) => {
    const [first = ""] = violating.sort();
    const others = violating.length - 1;
    return `${first}${others === 0 ? "" : ` (and ${others} other ${others === 1 ? "pod" : "pods"})`}: ${reasons}`;
  });
  return [
    ...(checked.length < all.length
      ? [`new PodSecurity enforce level only checked against the first ${checked.length} of ${all.length} existing pods`]
      : []),
    ...(lines.length > 0
      ? [`existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${formatStandard(standard)}"`]
      : []),
    ...lines.sort(),
  ];
}

/** Nothing else about the containers of a pod can change that matters here. */
function hasOtherPrograms(pod: Pod, old: Pod): boolean {
  const images = ({ spec = { containers: [] } }: Pod): string => JSON.stringify(containersOf(spec).map(({ name, image }) => [name, image]));
  return images(pod) !== images(old);
}

function factsOf({ metadata, spec }: { readonly metadata?: corev1.Pod["metadata"]; readonly spec?: corev1.PodSpec | undefined }): PodFacts {
  return { annotations: metadata?.annotations ?? {}, spec: spec ?? { containers: [] } };
}

// Holds pods to the standard that their namespace's labels name: refuses them, or tells the client or the audit log.
// Source: k8s.io/pod-security-admission admission/admission.go.
import { newForbidden, newInternalError, newInvalid } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";
import { templateAt, templatePathOf } from "../pod-templates.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "../ports.js";
import {
  type Finding,
  findViolations,
  formatStandard,
  labelPrefix,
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
}: AdmissionDependencies & PodSecurityObserver): AdmissionPlugin {
  const { defaults = openPolicy, exemptions = nobody } = configuration ?? {};
  const isExempt = (write: AdmissionAttributes, spec: corev1.PodSpec | undefined): boolean => {
    const { namespaces: exempted, usernames, runtimeClasses } = exemptions;
    const by = exempted.has(write.namespace)
      ? "namespace"
      : usernames.has(write.user.username)
        ? "user"
        : runtimeClasses.has(spec?.runtimeClassName ?? "")
          ? "runtimeClass"
          : undefined;
    if (by === undefined) return false;
    write.addAuditAnnotation(`${labelPrefix}exempt`, by);
    onPodSecurity?.(write);
    return true;
  };
  const namespaceOf = async ({ namespace, signal }: AdmissionAttributes): Promise<Namespace> => {
    const found =
      reader.get<Namespace>(namespaces, undefined, namespace) ??
      (await reader.getFresh<Namespace>(namespaces, undefined, namespace, signal));
    if (found === undefined) throw newInternalError(new Error(`failed to lookup namespace "${namespace}"`));
    return found;
  };
  return {
    name: "PodSecurity",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: async (write) => {
      const { resource, subresource, object } = write;
      const count = (result: Evaluation): void => onPodSecurity?.(write, result);
      const of = `${resource.group}/${resource.resource}`;
      if (of === "/namespaces" && subresource === "")
        checkNamespace(write, defaults, () => (exemptions.namespaces.has(write.name) ? [] : reader.list<Pod>(pods, write.name)));
      else if (of === "/pods" && !harmlessSubresources.has(subresource)) {
        const pod = object as Pod;
        if (isExempt(write, pod.spec)) return;
        const isJudged = write.operation === "CREATE" || hasOtherPrograms(pod, write.oldObject as Pod);
        const namespace = isJudged ? await namespaceOf(write) : reader.get<Namespace>(namespaces, undefined, write.namespace);
        const policy = policyIn(write, namespace ?? {}, defaults);
        const isOpen = [policy.enforce, policy.audit, policy.warn].every(({ level }) => level === "privileged");
        if (isOpen) {
          write.addAuditAnnotation(`${labelPrefix}enforce-policy`, "privileged:latest");
          count({ decision: "allow", mode: "enforce", standard: policy.enforce });
        } else if (isJudged) judge(write, policy, factsOf(pod), true, count);
      } else {
        const path = templatePathOf(write);
        const template = path === undefined ? undefined : templateAt(path, object);
        if (template === undefined || isExempt(write, template.spec)) return;
        judge(write, policyIn(write, await namespaceOf(write), defaults), factsOf(template), false, count);
      }
    },
  };
}

function policyIn(write: AdmissionAttributes, { metadata }: Namespace, defaults: PodPolicy): PodPolicy {
  const { policy, errors } = policyOf(metadata?.labels, defaults);
  const texts = errors.map(({ field, body }) => `${field}: ${body}`);
  if (texts.length > 0) write.addAuditAnnotation(`${labelPrefix}error`, `Failed to parse policy: ${texts.join(", ")}`);
  return policy;
}

function judge(
  write: AdmissionAttributes,
  policy: PodPolicy,
  pod: PodFacts,
  isEnforced: boolean,
  count: (result: Evaluation) => void,
): void {
  const { enforce, audit, warn } = policy;
  const found = new Map<string, Finding | undefined>();
  const find = (mode: keyof PodPolicy): Finding | undefined => {
    const standard = policy[mode];
    const key = formatStandard(standard);
    if (!found.has(key)) found.set(key, findViolations(standard, pod));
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

/** Labels must be readable, and who makes a namespace stricter learns which of its pods could not come again. */
function checkNamespace(write: AdmissionAttributes, defaults: PodPolicy, podsOf: () => readonly Pod[]): void {
  const { policy, errors } = policyOf(write.object?.metadata?.labels, defaults);
  const before = write.operation === "UPDATE" ? policyOf(write.oldObject?.metadata?.labels, defaults) : undefined;
  const isKnownProblem = before !== undefined && JSON.stringify(before.errors) === JSON.stringify(errors);
  if (errors.length > 0 && !isKnownProblem) throw newInvalid({ group: "", kind: "Namespace" }, write.name, errors);
  if (before === undefined) return;
  const { enforce } = policy;
  const old = before.policy.enforce;
  const isStricter = enforce.version === old.version ? strictness(enforce) > strictness(old) : enforce.level !== "privileged";
  if (isStricter) for (const text of warningsAbout(write.name, podsOf(), enforce)) write.addWarning(text);
}

function warningsAbout(namespace: string, all: readonly Pod[], standard: Standard): string[] {
  const checked = all.slice(0, checkedPodsMax);
  const names = new Map<string, string[]>();
  for (const pod of checked) {
    const reasons = findViolations(standard, factsOf(pod))?.reasons;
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

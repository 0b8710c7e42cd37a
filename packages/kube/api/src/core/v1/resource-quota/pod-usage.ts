// What a pod counts against a quota. Source: kubernetes pkg/quota/v1/evaluator/core/pods.go, component-helpers resource.
import { compileLabelSelector, Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { podQOSClass } from "../pod/qos.js";
import { type Amounts, addAmounts, maxAmounts, parseAmounts, pickAmounts } from "../resources/amounts.js";
import { sumContainers } from "../resources/pod-amounts.js";
import { isHugePages, isNativeResource } from "../resources/resource-names.js";
import type { QuotaRules } from "./rules.js";

const one = Quantity.of(1);
const noSpec: corev1.PodSpec = { containers: [] };
const computeResources = ["cpu", "memory", "ephemeral-storage"];
const trackedResources = new Set([
  "pods",
  "count/pods",
  ...computeResources.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
]);
/** Where a quota limits one of these, each container has to say how much it takes. */
const demandedResources = new Set(["cpu", "memory"].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]));

export const podQuota: QuotaRules<corev1.Pod> = {
  counts: (name) => trackedResources.has(name) || /^(requests\.)?hugepages-/.test(name) || isExtendedRequest(name),
  isCharged: ({ operation, subresource, object, old }) =>
    subresource === "resize"
      ? operation === "UPDATE"
      : subresource === "" && (operation === "CREATE" || (operation === "UPDATE" && isTerminating(object) !== isTerminating(old))),
  usage: (pod, nowMs) => {
    const counted: Amounts = new Map([["count/pods", one]]);
    return isOver(pod, nowMs) ? counted : addAmounts(counted, namesInQuotas(podAmounts(pod, "requests"), podAmounts(pod, "limits")));
  },
  matchesScope: (selector, pod) => {
    const { priorityClassName = "" } = pod.spec ?? {};
    switch (selector.scopeName) {
      case "Terminating":
        return isTerminating(pod);
      case "NotTerminating":
        return !isTerminating(pod);
      case "BestEffort":
        return isBestEffort(pod);
      case "NotBestEffort":
        return !isBestEffort(pod);
      case "CrossNamespacePodAffinity":
        return hasAffinityAcrossNamespaces(pod);
      case "PriorityClass":
        return matchesPriorityClass(selector, priorityClassName);
      default:
        return false;
    }
  },
  missing: (hard, pod) => {
    if (Object.keys({ ...pod.spec?.resources?.requests, ...pod.spec?.resources?.limits }).length > 0) return undefined;
    const demanded = hard.filter((name) => demandedResources.has(name)).sort();
    const containers = [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])];
    const gaps = demanded.flatMap((name) => {
      const silent = containers.filter(
        ({ resources }) => !namesInQuotas(parseAmounts(resources?.requests), parseAmounts(resources?.limits)).has(name),
      );
      return silent.length === 0 ? [] : [`${name} for: ${[...new Set(silent.map((container) => container.name ?? ""))].sort().join(",")}`];
    });
    return gaps.length === 0 ? undefined : `must specify ${gaps.join("; ")}`;
  },
};

function namesInQuotas(requests: Amounts, limits: Amounts): Amounts {
  const named = new Map<string, Quantity>([["pods", one]]);
  for (const [name, quantity] of requests) {
    if (computeResources.includes(name) || isHugePages(name)) named.set(name, quantity).set(`requests.${name}`, quantity);
    else if (isExtendedRequest(`requests.${name}`)) named.set(`requests.${name}`, quantity);
  }
  for (const name of computeResources) {
    const limit = limits.get(name);
    if (limit !== undefined) named.set(`limits.${name}`, limit);
  }
  return named;
}

/** Every DeviceClass is an extended resource under this prefix and its name. */
export const implicitRequestPrefix = "requests.deviceclass.resource.kubernetes.io/";

export const isExtendedRequest = (name: string): boolean =>
  name.startsWith("requests.") && (!isNativeResource(name) || name.startsWith(implicitRequestPrefix));

/** With what running the pod costs beside its containers. */
function podAmounts(pod: corev1.Pod, which: "requests" | "limits"): Amounts {
  const total = sumContainers(pod, which, (container) => heldBy(container, pod, which));
  // No limit stays no limit.
  return addAmounts(
    total,
    pickAmounts(parseAmounts(pod.spec?.overhead), (name) => which === "requests" || (total.get(name)?.sign() ?? 0) !== 0),
  );
}

/** During a resize a container holds the larger of its old and new size, unless the node has refused the new one for good. */
function heldBy(container: corev1.Container, { spec, status }: corev1.Pod, which: "requests" | "limits"): Amounts {
  const wanted = parseAmounts(container.resources?.[which]);
  const isResizable = container.restartPolicy === "Always" || spec?.containers?.includes(container);
  const state = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])].find(
    ({ name }) => name === container.name,
  );
  if (!isResizable || state?.resources === undefined) return wanted;
  const held = maxAmounts(parseAmounts(state.resources[which]), parseAmounts(which === "requests" ? state.allocatedResources : undefined));
  const isRefused = status?.conditions?.some(({ type, reason }) => type === "PodResizePending" && reason === "Infeasible");
  return isRefused ? held : maxAmounts(wanted, held);
}

const isBestEffort = ({ spec, status }: corev1.Pod): boolean => (status?.qosClass || podQOSClass(spec ?? noSpec)) === "BestEffort";

/** Pods that ended, or that should have ended by now, keep nobody from starting others. */
function isOver({ status, metadata }: corev1.Pod, nowMs: number): boolean {
  if (status?.phase === "Failed" || status?.phase === "Succeeded") return true;
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata ?? {};
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return false;
  return nowMs > Date.parse(deletionTimestamp) + Number(deletionGracePeriodSeconds) * 1_000;
}

const isTerminating = (pod: corev1.Pod | undefined): boolean => Number(pod?.spec?.activeDeadlineSeconds ?? -1) >= 0;

function hasAffinityAcrossNamespaces({ spec }: corev1.Pod): boolean {
  const { podAffinity, podAntiAffinity } = spec?.affinity ?? {};
  return [podAffinity, podAntiAffinity]
    .flatMap((affinity) => [
      ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
    ])
    .some((term) => (term?.namespaces ?? []).length > 0 || term?.namespaceSelector !== undefined);
}

function matchesPriorityClass(selector: corev1.ScopedResourceSelectorRequirement, name: string): boolean {
  const { operator = "Exists", values = [] } = selector;
  const compiled = compileLabelSelector({ matchExpressions: [{ key: "PriorityClass", operator, values }] });
  return compiled.matches(name === "" ? {} : { PriorityClass: name });
}

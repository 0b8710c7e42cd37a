// Requests, limits and quality of service of a pod. Upstream: k8s.io/component-helpers/resource, pkg/apis/core/v1/helper/qos.
import { isPodLevelResource, peakNeed } from "@lenj/api/pod-amounts";
import type { corev1 } from "@lenj/proto/k8s";
import { milliUnits, parseAmount, wholeUnits } from "./amount.js";

export type QOSClass = "Guaranteed" | "Burstable" | "BestEffort";
export type ResourceAmounts = Readonly<Record<string, number>>;

/** CPU and memory requests and limits decide the class: the pod's own where it has any, else those of its containers. */
export function qosClass(pod: corev1.Pod): QOSClass {
  const own = pod.spec?.resources;
  const hasOwn = ["cpu", "memory"].some((name) => (own?.requests?.[name] ?? own?.limits?.[name]) !== undefined);
  const containers = hasOwn ? [{ resources: own }] : containersOf(pod);
  let any = false;
  let guaranteed = true;
  for (const { resources } of containers) {
    for (const name of ["cpu", "memory"]) {
      const limit = parseAmount(resources?.limits?.[name] ?? 0) ?? 0;
      // A missing request defaults to the limit.
      const request = parseAmount(resources?.requests?.[name] ?? resources?.limits?.[name] ?? 0) ?? 0;
      if (limit > 0 || request > 0) any = true;
      if (limit <= 0 || limit !== request) guaranteed = false;
    }
  }
  if (!any) return "BestEffort";
  return guaranteed ? "Guaranteed" : "Burstable";
}

export const hasPodLevelResources = ({ spec }: corev1.Pod): boolean =>
  Object.keys({ ...spec?.resources?.requests, ...spec?.resources?.limits }).some(isPodLevelResource);

/** The class's level of the cgroup tree: Guaranteed pods sit directly under kubepods. */
export function qosCgroup(qos: QOSClass): string {
  return qos === "Guaranteed" ? "/kubepods" : `/kubepods/${qos.toLowerCase()}`;
}

export function podCgroup(pod: corev1.Pod): string {
  return `${qosCgroup(qosClass(pod))}/pod${pod.metadata?.uid ?? ""}`;
}

/** What the pod asks of a node per resource: cpu in milli, all else in whole units; overhead included. */
export function podRequests(pod: corev1.Pod): ResourceAmounts {
  return effective(pod, (resources) => ({ ...(resources?.limits ?? {}), ...(resources?.requests ?? {}) }));
}

/** The pod's limit per resource; a resource that some container leaves open, be it only an init container, is absent. */
export function podLimits(pod: corev1.Pod): ResourceAmounts {
  const limits = effective(pod, (resources) => resources?.limits ?? {});
  const own = pod.spec?.resources?.limits ?? {};
  const open = (name: string): boolean =>
    own[name] === undefined && containersOf(pod).some((container) => wholeUnitsOf(name, container.resources?.limits?.[name]) === 0);
  return Object.fromEntries(Object.entries(limits).filter(([name]) => !open(name)));
}

const containersOf = ({ spec }: corev1.Pod): corev1.Container[] => [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];

/** cpu in milli, everything else in whole units. */
export function wholeUnitsOf(name: string, quantity: string | number | undefined): number {
  return name === "cpu" ? milliUnits(quantity) : wholeUnits(quantity);
}

// Sum of containers and sidecars, or the largest moment of initialisation if that is more. What the pod says for itself counts instead.
function effective(
  pod: corev1.Pod,
  read: (resources: corev1.ResourceRequirements | undefined) => Record<string, string | number>,
): ResourceAmounts {
  const containers = peakNeed<ResourceAmounts>(pod.spec, ({ resources }) => amounts(read(resources)), { nothing: {}, add, max });
  const own = Object.entries(amounts(read(pod.spec?.resources))).filter(([name]) => isPodLevelResource(name));
  return add({ ...containers, ...Object.fromEntries(own) }, amounts(pod.spec?.overhead ?? {}));
}

function amounts(list: Readonly<Record<string, string | number>>): Record<string, number> {
  return Object.fromEntries(Object.entries(list).map(([name, quantity]) => [name, wholeUnitsOf(name, quantity)]));
}

const add = (a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts => combine(a, b, (left, right) => left + right);
const max = (a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts => combine(a, b, Math.max);

function combine(a: ResourceAmounts, b: ResourceAmounts, merge: (left: number, right: number) => number): ResourceAmounts {
  const result = { ...a };
  for (const [name, amount] of Object.entries(b)) result[name] = merge(a[name] ?? 0, amount);
  return result;
}

// What a pod asks of a node, in whole numbers: CPU in millicores, everything else in its base unit.
// Upstream: component-helpers resource.PodRequests; non-zero defaults of the scheduler's util package.
import { peakNeed } from "@lenj/api/pod-amounts";
import { Quantity } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

export interface ResourceAmounts {
  readonly milliCPU: number;
  readonly memoryBytes: number;
  readonly ephemeralBytes: number;
  /** Extended resources and huge pages, by name. */
  readonly scalars: ReadonlyMap<string, number>;
}

export const noResources: ResourceAmounts = { milliCPU: 0, memoryBytes: 0, ephemeralBytes: 0, scalars: new Map() };

export function amountOf(amounts: ResourceAmounts, resource: string): number {
  if (resource === "cpu") return amounts.milliCPU;
  if (resource === "memory") return amounts.memoryBytes;
  return resource === "ephemeral-storage" ? amounts.ephemeralBytes : (amounts.scalars.get(resource) ?? 0);
}

/** Those of which there is more than nothing. */
export const resourceNames = (amounts: ResourceAmounts): string[] =>
  ["cpu", "memory", "ephemeral-storage", ...amounts.scalars.keys()].filter((name) => amountOf(amounts, name) > 0);

/** Scored as if they asked for this, containers that ask for nothing do not all pile up on one node. */
const defaultMilliCPU = 100;
const defaultMemoryBytes = 200 * 1024 * 1024;

type ResourceList = Readonly<Record<string, string | number>>;

export function parseResources(list: ResourceList | undefined): ResourceAmounts {
  if (list === undefined) return noResources;
  const scalars = new Map<string, number>();
  let [milliCPU, memoryBytes, ephemeralBytes] = [0, 0, 0];
  for (const [name, text] of Object.entries(list)) {
    const quantity = Quantity.parse(String(text));
    if (name === "cpu") milliCPU = Number(quantity.multiply(1_000).value());
    else if (name === "memory") memoryBytes = Number(quantity.value());
    else if (name === "ephemeral-storage") ephemeralBytes = Number(quantity.value());
    else if (name !== "pods") scalars.set(name, Number(quantity.value()));
  }
  return { milliCPU, memoryBytes, ephemeralBytes, scalars };
}

export function addResources(a: ResourceAmounts, b: ResourceAmounts, sign: 1 | -1 = 1): ResourceAmounts {
  return combine(a, b, (left, right) => left + sign * right);
}

function maxResources(a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts {
  return combine(a, b, Math.max);
}

function combine(a: ResourceAmounts, b: ResourceAmounts, merge: (left: number, right: number) => number): ResourceAmounts {
  const names = a.scalars.size + b.scalars.size === 0 ? [] : [...new Set([...a.scalars.keys(), ...b.scalars.keys()])];
  return {
    milliCPU: merge(a.milliCPU, b.milliCPU),
    memoryBytes: merge(a.memoryBytes, b.memoryBytes),
    ephemeralBytes: merge(a.ephemeralBytes, b.ephemeralBytes),
    scalars: new Map(names.map((name) => [name, merge(a.scalars.get(name) ?? 0, b.scalars.get(name) ?? 0)])),
  };
}

export interface PodRequests {
  readonly actual: ResourceAmounts;
  /** With a default for containers that ask for no CPU or memory; used in scores only. */
  readonly scored: { readonly milliCPU: number; readonly memoryBytes: number };
}

/**
 * The larger of what all containers need together and what the start needs at its worst: each init container beside the
 * sidecars started before it. Overhead comes on top.
 */
export function podRequests(pod: corev1.Pod): PodRequests {
  return getOrInsert(knownRequests, pod, () => countRequests(pod));
}

/** A pod that waits is looked at often, and none is changed in place. */
const knownRequests = new WeakMap<corev1.Pod, PodRequests>();

function countRequests(pod: corev1.Pod): PodRequests {
  const actual = sumRequests(pod, (container) => effectiveRequests(pod, container));
  const scored = sumRequests(pod, (container) => {
    const requests = container.resources?.requests;
    const amounts = effectiveRequests(pod, container);
    return {
      ...amounts,
      milliCPU: requests?.["cpu"] === undefined ? defaultMilliCPU : amounts.milliCPU,
      memoryBytes: requests?.["memory"] === undefined ? defaultMemoryBytes : amounts.memoryBytes,
    };
  });
  return { actual, scored: { milliCPU: scored.milliCPU, memoryBytes: scored.memoryBytes } };
}

function effectiveRequests(pod: corev1.Pod, container: corev1.Container): ResourceAmounts {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const now = [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container.name);
  return duringResize(pod, container.resources, now);
}

/** A container or pod takes the larger of what it has and what it is to have, unless the node has refused that for good. */
function duringResize(
  { status }: corev1.Pod,
  resources: corev1.ResourceRequirements | undefined,
  now: Pick<corev1.PodStatus, "resources" | "allocatedResources"> | undefined,
): ResourceAmounts {
  const wanted = parseResources(resources?.requests);
  if (now?.resources === undefined) return wanted;
  const held = maxResources(parseResources(now.resources.requests), parseResources(now.allocatedResources));
  const isInfeasible = status?.conditions?.some(({ type, reason }) => type === "PodResizePending" && reason === "Infeasible");
  return isInfeasible === true ? held : maxResources(wanted, held);
}

/** What a pod may take at most, for resources that all say a limit of. Upstream: component-helpers resource.PodLimits. */
export function podLimits(pod: corev1.Pod): ResourceAmounts {
  const containers = sumContainers(pod, ({ resources }) => parseResources(resources?.limits));
  const whole = parseResources(pod.spec?.resources?.limits);
  const overhead = parseResources(pod.spec?.overhead);
  const choose = (own: number, sum: number, extra: number): number => (own || sum) && (own || sum) + extra;
  const names = [...new Set([...whole.scalars.keys(), ...containers.scalars.keys()])];
  const read = ({ scalars }: ResourceAmounts, name: string): number => scalars.get(name) ?? 0;
  return {
    milliCPU: choose(whole.milliCPU, containers.milliCPU, overhead.milliCPU),
    memoryBytes: choose(whole.memoryBytes, containers.memoryBytes, overhead.memoryBytes),
    ephemeralBytes: choose(0, containers.ephemeralBytes, overhead.ephemeralBytes),
    scalars: new Map(names.map((name) => [name, choose(read(whole, name), read(containers, name), read(overhead, name))])),
  };
}

function sumRequests(pod: corev1.Pod, requestsOf: (container: corev1.Container) => ResourceAmounts): ResourceAmounts {
  return addResources(withPodLevel(sumContainers(pod, requestsOf), pod), parseResources(pod.spec?.overhead));
}

function sumContainers(pod: corev1.Pod, requestsOf: (container: corev1.Container) => ResourceAmounts): ResourceAmounts {
  return peakNeed(pod.spec, requestsOf, { nothing: noResources, add: addResources, max: maxResources });
}

/** What the pod asks for as a whole replaces the sum over its containers, even if it is zero. */
function withPodLevel(containers: ResourceAmounts, pod: corev1.Pod): ResourceAmounts {
  const resources = pod.spec?.resources;
  if (resources?.requests === undefined) return containers;
  const held = duringResize(pod, resources, pod.status);
  return {
    ...containers,
    ...("cpu" in resources.requests && { milliCPU: held.milliCPU }),
    ...("memory" in resources.requests && { memoryBytes: held.memoryBytes }),
    scalars: new Map([...containers.scalars, ...parseResources(resources.requests).scalars]),
  };
}

import { Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { dropInitAnnotations, setPodSpecDefaults } from "../pod-spec/defaults.js";
import { roundResourceList } from "../resources/amounts.js";
import { containersNeed, isPodLevelResource } from "../resources/pod-amounts.js";
import { isHugePages } from "../resources/resource-names.js";

export function setPodDefaults(pod: corev1.Pod): void {
  dropInitAnnotations(pod);
  const { spec, status } = pod;
  if (status !== undefined) {
    roundStatus(status);
    linkPodIPs(status);
  }
  if (spec === undefined) return;
  setPodSpecDefaults(spec);
  spec.enableServiceLinks ??= true;
  // Templates keep what they say. Source: pkg/apis/core/v1/conversion.go.
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1;
  for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) setRequestDefaults(container.resources);
  setPodLevelDefaults(spec);
  if (spec.hostNetwork === true) {
    for (const container of [...(spec.initContainers ?? []), ...(spec.containers ?? [])]) {
      for (const port of container.ports ?? []) port.hostPort ||= port.containerPort;
    }
  }
}

function roundStatus(status: corev1.PodStatus): void {
  const { containerStatuses = [], initContainerStatuses = [], ephemeralContainerStatuses = [] } = status;
  for (const { allocatedResources, resources } of [status, ...containerStatuses, ...initContainerStatuses, ...ephemeralContainerStatuses])
    for (const amounts of [allocatedResources, resources?.limits, resources?.requests]) roundResourceList(amounts);
}

/** A pod with limits asks for what its containers ask for, and else for the limit. Source: pkg/apis/core/v1/defaults.go. */
export function setPodLevelDefaults(spec: corev1.PodSpec): void {
  const resources = ownResourcesOf(spec);
  if (resources === undefined || hasFeature("PodLevelResourcesFixDefaulting")) return;
  setHugePageLimits(spec, resources);
  if (Object.keys(resources.limits ?? {}).length > 0) setPodRequests(spec, resources);
}

/** Replaces those defaults, and runs after admission. Source: pkg/api/pod/util.go (DefaultPodLevelResources) of 1.37. */
export function completePodLevelResources(spec: corev1.PodSpec): void {
  const resources = ownResourcesOf(spec);
  if (resources === undefined || !hasFeature("PodLevelResourcesFixDefaulting")) return;
  setHugePageLimits(spec, resources);
  setPodRequests(spec, resources);
  const containers = [...(spec.initContainers ?? []), ...(spec.containers ?? [])];
  for (const [name, sum] of containersNeed(spec, "limits")) {
    const request = resources.requests?.[name];
    if (request === undefined || !isPodLevelResource(name) || containers.some((one) => one.resources?.limits?.[name] === undefined))
      continue;
    (resources.limits ??= {})[name] ??= Quantity.parse(request).compare(sum) > 0 ? request : sum.toString();
  }
}

const ownResourcesOf = ({ resources }: corev1.PodSpec): corev1.ResourceRequirements | undefined =>
  resources && hasFeature("PodLevelResources") && Object.keys({ ...resources.limits, ...resources.requests }).length > 0
    ? resources
    : undefined;

function setHugePageLimits(spec: corev1.PodSpec, resources: corev1.ResourceRequirements): void {
  for (const [name, amount] of containersNeed(spec, "limits"))
    if (isHugePages(name) && resources.requests?.[name] === undefined) (resources.limits ??= {})[name] ??= amount.toString();
}

function setPodRequests(spec: corev1.PodSpec, resources: corev1.ResourceRequirements): void {
  for (const [name, amount] of containersNeed(spec, "requests"))
    if (isPodLevelResource(name) && !isHugePages(name)) (resources.requests ??= {})[name] ??= amount.toString();
  for (const [name, limit] of Object.entries(resources.limits ?? {}))
    if (isPodLevelResource(name)) (resources.requests ??= {})[name] ??= limit;
}

/** `podIP` and `podIPs` say the same; old clients write only the first, so that one decides. */
function linkPodIPs(status: corev1.PodStatus): void {
  if (status.podIP && status.podIPs?.[0]?.ip !== status.podIP) status.podIPs = [{ ip: status.podIP }];
  else if (!status.podIP && status.podIPs?.[0]?.ip) status.podIP = status.podIPs[0].ip;
}

/** What is limited and not asked for is asked for in full. */
function setRequestDefaults(resources: corev1.ResourceRequirements | undefined): void {
  for (const [resource, limit] of Object.entries(resources?.limits ?? {})) {
    if (resources === undefined) return;
    resources.requests ??= {};
    if (!Object.hasOwn(resources.requests, resource)) resources.requests[resource] = limit;
  }
}

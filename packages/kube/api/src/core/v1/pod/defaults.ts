import type { corev1 } from "@lenj/proto/k8s";
import { setPodSpecDefaults } from "../pod-spec/defaults.js";
import { roundResourceList } from "../resources/amounts.js";
import { containersNeed, isPodLevelResource } from "../resources/pod-amounts.js";
import { isHugePages } from "../resources/resource-names.js";

export function setPodDefaults(pod: corev1.Pod): void {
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
  const { resources } = spec;
  if (resources === undefined || Object.keys({ ...resources.limits, ...resources.requests }).length === 0) return;
  for (const [name, amount] of containersNeed(spec, "limits"))
    if (isHugePages(name) && resources.requests?.[name] === undefined) (resources.limits ??= {})[name] ??= amount.toString();
  if (Object.keys(resources.limits ?? {}).length === 0) return;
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

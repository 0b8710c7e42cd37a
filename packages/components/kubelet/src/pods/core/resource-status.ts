// The resources in a pod's status, and what a restarted kubelet learns from them. Pure.
//
// U1. `allocatedResources` are the requests that the node has admitted, whether or not a resize has applied them yet.
// U2. `resources` of what runs are its cgroup's settings, turned back into quantities. They can differ from the spec that led to them.
// U3. Such a difference is not a resize: reading a status back must restart no container.
// Source: convertToAPIContainerStatuses and convertToAPIPodLevelResourcesStatus in kubelet_pods.go.
import { Quantity } from "@lenj/apimachinery";
import { defined } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { formatBinary, milliUnits, wholeUnits } from "../../cgroups/core/amount.js";
import { type CgroupSettings, containerSettings, podSettings } from "../../cgroups/core/cgroup.js";
import { wholeUnitsOf } from "../../cgroups/core/pod-resources.js";
import type { PodPhase } from "./phase.js";
import { podTotal } from "./pod-totals.js";
import { type AppliedResources, podAround, wholePod, withApplied } from "./resize.js";

type Resources = corev1.ResourceRequirements;
type List = NonNullable<Resources["requests"]>;

const canonical = (text: string): string => Quantity.parse(text).toString();

/** A cgroup cannot hold less than 2m as its request or 10m as its limit, so at those values the allocated ones stand. */
function enforced({ cpuShares, cpuQuotaUs = 0, cpuPeriodUs = 1, memoryLimitBytes }: CgroupSettings, allocated: Resources): Resources {
  const cpu = (milli: number, least: number, own: List | undefined): string | undefined =>
    Math.max(milli, milliUnits(own?.["cpu"])) > least ? canonical(`${milli}m`) : (own?.["cpu"] as string | undefined);
  const quota = Math.floor((cpuQuotaUs * 1000) / cpuPeriodUs);
  return {
    requests: defined({ cpu: cpu(Math.ceil((cpuShares * 1000) / 1024), 2, allocated.requests) }),
    limits: defined({
      cpu: quota > 0 ? cpu(quota, 10, allocated.limits) : undefined,
      memory: memoryLimitBytes === undefined ? undefined : canonical(formatBinary(memoryLimitBytes)),
    }),
  };
}

const resized = (list: List | undefined): List => defined({ cpu: list?.["cpu"], memory: list?.["memory"] });
const unresized = ({ cpu: _cpu, memory: _memory, ...rest }: List): List => rest;
const withoutEmpty = ({ limits = {}, requests = {}, ...rest }: Resources): Resources => ({
  ...rest,
  ...(Object.keys(limits).length > 0 && { limits }),
  ...(Object.keys(requests).length > 0 && { requests }),
});

/** Of a running container of the `allocated` pod. It shows the limits that it has from its pod only beside one of its own. */
export function runningResources(container: corev1.Container, allocated: corev1.Pod, applied: AppliedResources): Resources {
  const own = container.resources ?? {};
  const resources = applied.get(container.name) ?? own;
  const around = applied.get(podAround(container.name)) ?? allocated.spec?.resources ?? {};
  const actual = enforced(containerSettings({ ...container, resources }, { spec: { containers: [], resources: around } }), own);
  return withoutEmpty({
    ...own,
    ...(own.limits && { limits: { ...unresized(own.limits), ...actual.limits } }),
    ...(own.requests && { requests: { ...own.requests, ...resized(resources.requests), ...actual.requests } }),
  });
}

export interface PodResourcesInput {
  readonly allocated: corev1.Pod;
  readonly applied: AppliedResources;
  readonly phase: PodPhase;
  readonly previous: corev1.PodStatus;
  /** As the kernel has them; undefined: the pod has no cgroup. */
  readonly cgroup: CgroupSettings | undefined;
}

/** What a cgroup does not hold stays as it was when the pod began to run. Upstream's memory request does so even after a resize. */
export function podResources(input: PodResourcesInput): Pick<corev1.PodStatus, "resources" | "allocatedResources"> {
  const { allocated, previous } = input;
  const [own, requests] = [allocated.spec?.resources ?? {}, podTotal(allocated, "requests")];
  const allocatedResources = Object.keys(requests).length > 0 && { allocatedResources: requests };
  const total = withoutEmpty({ ...own, requests, limits: podTotal(allocated, "limits") });
  if (input.phase !== "Running") return { ...allocatedResources, resources: total };
  const first = (previous.phase === "Running" && previous.resources) || total;
  const actual = enforced(input.cgroup ?? podSettings(withApplied(allocated, input.applied), undefined), own);
  const memory = first.requests?.["memory"] ?? requests["memory"];
  return {
    ...allocatedResources,
    resources: withoutEmpty({
      ...own,
      limits: { ...own.limits, ...resized(first.limits), ...actual.limits },
      requests: { ...own.requests, ...defined({ memory }), ...actual.requests },
    }),
  };
}

/** The kernel rounds a memory limit down to pages, of at most this size. */
const pageBytesMax = 65_536;

/** What the pod runs with according to its last reported status, from which a restarted kubelet resumes (U3). */
export function appliedBefore(pod: corev1.Pod): Map<string, Resources> {
  const { spec, status } = pod;
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const applied = new Map<string, Resources>();
  const whole = spec?.resources && status?.resources && podBefore(pod, spec.resources);
  if (whole !== undefined) applied.set(wholePod, whole);
  for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
    const { containerID, resources: shown = {} } = statuses.find(({ name }) => name === container.name) ?? {};
    if (!containerID) continue;
    if (whole !== undefined) applied.set(podAround(container.name), whole);
    const expected = runningResources(container, pod, applied);
    const read = (which: "requests" | "limits"): List => {
      const values = Object.entries(shown[which] ?? {}).map(([name, value]) => {
        const isExpected = wholeUnitsOf(name, value) === wholeUnitsOf(name, expected[which]?.[name]);
        return [name, isExpected ? container.resources?.[which]?.[name] : value];
      });
      return defined(Object.fromEntries(values));
    };
    applied.set(container.name, withoutEmpty({ ...shown, requests: read("requests"), limits: read("limits") }));
  }
  return applied;
}

/** The pod's own resources. Its status has them with the overhead, and the exact requests only as the allocated ones. */
function podBefore(pod: corev1.Pod, own: Resources): Resources {
  const read = (which: "requests" | "limits", shown: List = {}): List => {
    const expected = podTotal(pod, which);
    const values = Object.entries(own[which] ?? {}).map(([name, wanted]) => {
      const [value, total] = [wholeUnitsOf(name, shown[name]), wholeUnitsOf(name, expected[name])];
      const isRounded = which === "limits" && name === "memory" && value % 4096 === 0 && value < total && total - value < pageBytesMax;
      if (value === total || isRounded) return [name, wanted];
      const overhead = pod.spec?.overhead?.[name];
      if (name === "cpu") return [name, value === 0 ? undefined : `${value - milliUnits(overhead)}m`];
      return [name, value === 0 ? undefined : formatBinary(value - wholeUnits(overhead))];
    });
    return defined(Object.fromEntries(values));
  };
  const { allocatedResources, resources } = pod.status ?? {};
  return withoutEmpty({ ...own, requests: read("requests", allocatedResources), limits: read("limits", resources?.limits) });
}

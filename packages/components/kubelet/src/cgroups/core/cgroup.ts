// cgroup settings from requests and limits. Upstream: pkg/kubelet/cm/helpers_linux.go, pkg/kubelet/qos/policy.go.
import type { corev1 } from "@lenj/proto/k8s";
import { isRestartableInit } from "../../pods/core/containers.js";
import { isNodeCriticalPod } from "../../pods/core/identity.js";
import { milliUnits, wholeUnits } from "./amount.js";
import { podLimits, podRequests, qosClass } from "./pod-resources.js";

/** Who makes cgroups: the kubelet and the runtime, or systemd for both. */
export type CgroupDriver = "cgroupfs" | "systemd";

const minShares = 2;
const maxShares = 262_144;
export const quotaPeriodUs = 100_000;
const minQuotaUs = 1_000;

/** Settings of one cgroup; absent values are left as they are (unlimited in a new cgroup). */
export interface CgroupSettings {
  /** cgroup v1 cpu.shares, 2..262144. */
  readonly cpuShares: number;
  /** Microseconds of CPU per period. */
  readonly cpuQuotaUs?: number;
  readonly cpuPeriodUs?: number;
  readonly memoryLimitBytes?: number;
  readonly pidsMax?: number;
}

export function sharesOf(milliCPU: number): number {
  if (milliCPU === 0) return minShares;
  return Math.min(Math.max(Math.floor((milliCPU * 1024) / 1000), minShares), maxShares);
}

/** cgroup v2 cpu.weight (1..10000) for v1 shares, by the conversion that container runtimes use. */
export function weightOf(shares: number): number {
  return 1 + Math.floor(((shares - 2) * 9999) / 262_142);
}

/** The least shares that have this weight. */
export const sharesOfWeight = (weight: number): number => 2 + Math.floor(((weight - 1) * 262_142) / 9999);

export function quotaOf(milliCPU: number): number | undefined {
  if (milliCPU === 0) return undefined;
  return Math.max(Math.floor((milliCPU * quotaPeriodUs) / 1000), minQuotaUs);
}

/** A container without a limit of its own gets that of its pod, if there is one: programs size themselves by it. */
export function containerSettings(container: corev1.Container, pod?: corev1.Pod): CgroupSettings {
  const [own, around] = [container.resources?.limits, pod?.spec?.resources?.limits];
  const milliCPU = milliUnits(own?.["cpu"]) || milliUnits(around?.["cpu"]);
  const quota = quotaOf(milliCPU);
  const memory = wholeUnits(own?.["memory"]) || wholeUnits(around?.["memory"]);
  const request = container.resources?.requests?.["cpu"];
  return {
    cpuShares: sharesOf(request === undefined ? milliCPU : milliUnits(request)),
    ...(quota === undefined ? {} : { cpuQuotaUs: quota, cpuPeriodUs: quotaPeriodUs }),
    ...(memory === 0 ? {} : { memoryLimitBytes: memory }),
  };
}

/** Settings of the pod's own cgroup, around its containers. */
export function podSettings(pod: corev1.Pod, pidsMax: number | undefined): CgroupSettings {
  const requests = podRequests(pod);
  const limits = podLimits(pod);
  const quota = quotaOf(limits["cpu"] ?? 0);
  const memory = limits["memory"] ?? 0;
  return {
    cpuShares: qosClass(pod) === "BestEffort" ? minShares : sharesOf(requests["cpu"] ?? 0),
    ...(quota === undefined ? {} : { cpuQuotaUs: quota, cpuPeriodUs: quotaPeriodUs }),
    ...(memory === 0 ? {} : { memoryLimitBytes: memory }),
    ...(pidsMax === undefined || pidsMax <= 0 ? {} : { pidsMax }),
  };
}

/** Settings under which a cgroup of either size runs: what a pod has while its containers are resized. */
export function fitBoth(left: CgroupSettings, right: CgroupSettings): CgroupSettings {
  const larger = (name: "cpuQuotaUs" | "memoryLimitBytes"): number | undefined => {
    const [one, other] = [left[name], right[name]];
    return one === undefined || other === undefined ? undefined : Math.max(one, other);
  };
  const quota = larger("cpuQuotaUs");
  const memory = larger("memoryLimitBytes");
  return {
    cpuShares: Math.max(left.cpuShares, right.cpuShares),
    ...(quota === undefined ? {} : { cpuQuotaUs: quota, cpuPeriodUs: quotaPeriodUs }),
    ...(memory === undefined ? {} : { memoryLimitBytes: memory }),
    ...(right.pidsMax === undefined ? {} : { pidsMax: right.pidsMax }),
  };
}

/**
 * oom_score_adj of a container: the more memory it requested, the later it is killed; a sidecar no earlier than the
 * containers it serves.
 */
export function oomScoreAdj(pod: corev1.Pod, container: corev1.Container, memoryCapacityBytes: number): number {
  if (isNodeCriticalPod(pod)) return -997;
  const qos = qosClass(pod);
  if (qos === "Guaranteed") return -997;
  if (qos === "BestEffort") return 1000;
  const own = isRestartableInit(container)
    ? Math.max(memoryRequest(container), Math.min(...(pod.spec?.containers ?? []).map(memoryRequest)))
    : memoryRequest(container);
  const request = own + undividedMemoryRequest(pod);
  const score = 1000 - Math.floor((1000 * request) / memoryCapacityBytes);
  // Between a guaranteed and a best-effort container in any case.
  if (score < 3) return 3;
  return score === 1000 ? 999 : score;
}

// What the pod requests beyond its containers belongs to each of them alike.
function undividedMemoryRequest(pod: corev1.Pod): number {
  const total = wholeUnits(pod.spec?.resources?.requests?.["memory"]);
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const divided = podRequests({ spec: { containers, initContainers } })["memory"] ?? 0;
  return total > divided ? Math.floor((total - divided) / (containers.length + initContainers.length)) : 0;
}

function memoryRequest(container: corev1.Container): number {
  return wholeUnits(container.resources?.requests?.["memory"] ?? container.resources?.limits?.["memory"]);
}

// Pod admission on this node. Upstream: pkg/kubelet/lifecycle/predicate.go, noderesources fit.
import { findUntolerated, matchesRequiredAffinity, tolerates } from "@lenj/api/node-selection";
import { lastingContainers } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnits } from "../../cgroups/core/amount.js";
import { podRequests, qosClass, type ResourceAmounts } from "../../cgroups/core/pod-resources.js";
import { type NodeSwap, swapLimitBytes } from "../../cgroups/core/swap.js";
import { findPodContainer, podContainers } from "../../pods/core/containers.js";
import { isCriticalPod, isStaticPod } from "../../pods/core/identity.js";
import type { ResizeProblem } from "../../pods/core/resize.js";
import type { PodVerdict } from "../../pods/core/status.js";
import { forbiddenSysctl } from "./sysctls.js";

export interface AdmitInput {
  readonly pod: corev1.Pod;
  /** Pods this node already runs or is about to, without `pod`. */
  readonly others: readonly corev1.Pod[];
  readonly node: corev1.Node;
  /** cpu in milli, everything else in whole units. */
  readonly allocatable: ResourceAmounts;
  readonly maxPods: number;
  /** The node is short of memory: only pods with requests, or critical ones, come in. */
  readonly memoryPressure: boolean;
  readonly pidPressure?: boolean;
  readonly diskPressure: boolean;
  readonly isShuttingDown?: boolean;
  /** Assigns exclusive CPUs if the pod requests them, or returns why it cannot. Undefined: the node assigns none. */
  readonly assignCPUs?: ((pod: corev1.Pod, others: readonly corev1.Pod[]) => string | undefined) | undefined;
  /** The same for memory of few memory nodes. Undefined: the kernel decides. */
  readonly giveMemory?: ((pod: corev1.Pod, others: readonly corev1.Pod[]) => string | undefined) | undefined;
  /** Kernel settings that pods may set here although others can feel them. */
  readonly allowedUnsafeSysctls?: readonly string[];
  /** Absent: containers do not swap. */
  readonly swap?: NodeSwap;
  /** The kernel enforces AppArmor profiles. */
  readonly hasAppArmor?: boolean;
  /** The runtime can leave out the groups that an image gives its users. */
  readonly hasStrictGroups?: boolean;
}

/** Undefined: admitted. */
export function admitPod(input: AdmitInput): PodVerdict | undefined {
  const { pod } = input;
  if (input.isShuttingDown === true) return { reason: "NodeShutdown", message: "Pod was rejected as the node is shutting down." };
  const pressure = refusedUnderPressure(input);
  if (pressure !== undefined) return pressure;
  const sysctl = forbiddenSysctl(pod, input.allowedUnsafeSysctls ?? []);
  if (sysctl !== undefined) return { reason: "SysctlForbidden", message: sysctl };
  if ((pod.metadata?.labels?.["kubernetes.io/os"] ?? "linux") !== "linux")
    return {
      reason: "PodOSSelectorNodeLabelDoesNotMatch",
      message: "Failed to admit pod as the `kubernetes.io/os` label doesn't match node label",
    };
  const os = pod.spec?.os?.name;
  if (os !== undefined && os !== "linux")
    return { reason: "PodOSNotSupported", message: "Failed to admit pod as the OS field doesn't match node OS" };
  if (pod.spec?.securityContext?.supplementalGroupsPolicy === "Strict" && input.hasStrictGroups !== true)
    return { reason: "SupplementalGroupsPolicyNotSupported", message: "SupplementalGroupsPolicy=Strict is not supported in this node" };
  const unfit = resourceShortage(input) ?? placementProblem(input);
  if (unfit !== undefined) return unfit;
  if (input.hasAppArmor !== true && wantsAppArmor(pod))
    return { reason: "AppArmor", message: "Cannot enforce AppArmor: AppArmor is not enabled on the host" };
  const problem = input.assignCPUs?.(pod, input.others) ?? input.giveMemory?.(pod, input.others);
  return problem === undefined ? undefined : { reason: "UnexpectedAdmissionError", message: problem };
}

/** Why the node's labels, host ports or taints do not allow the pod; undefined: they do. */
export function placementProblem({ pod, node, others }: AdmitInput): PodVerdict | undefined {
  const { name = "", labels = {} } = node.metadata ?? {};
  if (!matchesRequiredAffinity(pod.spec ?? {}, { name, labels }))
    return { reason: "NodeAffinity", message: "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector" };
  if (hostPortConflict(pod, others))
    return { reason: "NodePorts", message: "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports" };
  if (findUntolerated(node.spec?.taints ?? [], pod.spec?.tolerations ?? [], ["NoExecute"]) === undefined || isStaticPod(pod))
    return undefined;
  return { reason: "TaintToleration", message: "Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate" };
}

/** Why the pod does not fit beside the others; undefined: it does. */
export function resourceShortage(input: AdmitInput, wanted?: ResourceAmounts): PodVerdict | undefined {
  const [first] = shortages(input, wanted);
  if (first === undefined) return undefined;
  const { name, amount, taken, capacity } = first;
  return {
    reason: `OutOf${name}`,
    message: `Node didn't have enough resource: ${name}, requested: ${amount}, used: ${taken}, capacity: ${capacity}`,
  };
}

function wantsAppArmor(pod: corev1.Pod): boolean {
  const { initContainers = [], containers = [], ephemeralContainers = [], securityContext } = pod.spec ?? { containers: [] };
  return [{ securityContext }, ...initContainers, ...containers, ...ephemeralContainers].some(
    (holder) => (holder.securityContext?.appArmorProfile?.type ?? "Unconfined") !== "Unconfined",
  );
}

// Upstream: the eviction manager's Admit.
function refusedUnderPressure({ pod, memoryPressure, diskPressure, pidPressure = false }: AdmitInput): PodVerdict | undefined {
  const conditions = [
    ...(diskPressure ? ["DiskPressure"] : []),
    ...(memoryPressure ? ["MemoryPressure"] : []),
    ...(pidPressure ? ["PIDPressure"] : []),
  ];
  if (conditions.length === 0 || isCriticalPod(pod)) return undefined;
  if (!diskPressure && !pidPressure) {
    if (qosClass(pod) !== "BestEffort") return undefined;
    const taint = { key: "node.kubernetes.io/memory-pressure", effect: "NoSchedule" } as const;
    if ((pod.spec?.tolerations ?? []).some((toleration) => tolerates(toleration, taint))) return undefined;
  }
  return { reason: "Evicted", message: `The node had condition: [${conditions.join(" ")}]. ` };
}

/** Why the running pod `before` cannot become `input.pod`; what it gives back is always taken. */
export function resizeProblem(input: AdmitInput, before: corev1.Pod): ResizeProblem | undefined {
  if (resizesSwap(input, before)) return { reason: "Infeasible", message: "In-place resize of containers with swap is not supported." };
  const had = podRequests(before);
  const wanted = podRequests(input.pod);
  const managers = [
    ...(input.assignCPUs === undefined ? [] : [["cpu", 'CPU Manager policy "static"'] as const]),
    ...(input.giveMemory === undefined ? [] : [["memory", 'Memory Manager policy "Static"'] as const]),
  ];
  const manager = qosClass(before) === "Guaranteed" ? managers.find(([name]) => had[name] !== wanted[name]) : undefined;
  if (manager !== undefined) return { reason: "Infeasible", message: `Resize is infeasible for Guaranteed Pods alongside ${manager[1]}` };
  const grown = Object.fromEntries(Object.entries(wanted).filter(([name, amount]) => amount > (had[name] ?? 0)));
  for (const [name, amount] of Object.entries(grown)) {
    const capacity = input.allocatable[name] ?? 0;
    if (amount > capacity)
      return { reason: "Infeasible", message: `Node didn't have enough capacity: ${name}, requested: ${amount}, capacity: ${capacity}` };
  }
  const lacking = refusedUnderPressure(input) ?? resourceShortage(input, grown) ?? placementProblem(input);
  return lacking === undefined ? undefined : { reason: "Deferred", message: lacking.message };
}

/** A container's share of swap follows its memory request, and changes only when it restarts. */
function resizesSwap({ pod, swap }: AdmitInput, before: corev1.Pod): boolean {
  const request = ({ resources }: corev1.Container): number => wholeUnits(resources?.requests?.["memory"]);
  return podContainers(pod).some(({ container }) => {
    const old = findPodContainer(before, container.name)?.container ?? container;
    const restarts = old.resizePolicy?.some((one) => one.resourceName === "memory" && one.restartPolicy === "RestartContainer");
    if (swap === undefined || restarts || request(old) === request(container)) return false;
    return swapLimitBytes(pod, container, swap) + swapLimitBytes(before, old, swap) > 0;
  });
}

interface Shortage {
  readonly name: string;
  readonly amount: number;
  readonly taken: number;
  readonly capacity: number;
}

/** Each resource of which the node has less left than the pod asks for. */
export function shortages(input: AdmitInput, wanted = podRequests(input.pod)): Shortage[] {
  const pods = { name: "pods", amount: 1, taken: input.others.length, capacity: input.maxPods };
  const found = pods.taken < pods.capacity ? [] : [pods];
  if (Object.keys(wanted).length === 0) return found;
  const used: Record<string, number> = {};
  for (const other of input.others) {
    for (const [name, amount] of Object.entries(podRequests(other))) used[name] = (used[name] ?? 0) + amount;
  }
  const devices = new Set(input.pod.status?.extendedResourceClaimStatus?.requestMappings?.map(({ resourceName }) => resourceName));
  for (const name of new Set(["cpu", "memory", "ephemeral-storage", ...Object.keys(wanted)])) {
    // A claim has its devices.
    if (devices.has(name)) continue;
    // An extended resource that the Node does not list may belong to the whole cluster.
    const advertised = isExtendedResource(name) ? input.node.status?.allocatable?.[name] : 0;
    if (input.allocatable[name] === undefined && advertised === undefined) continue;
    const [amount, capacity] = [wanted[name] ?? 0, input.allocatable[name] ?? wholeUnits(advertised)];
    const taken = used[name] ?? 0;
    if (amount > 0 && taken + amount > capacity) found.push({ name, amount, taken, capacity });
  }
  return found;
}

/** "example.com/gpu": not one of Kubernetes' own resources. */
export function isExtendedResource(name: string): boolean {
  return name.includes("/") && !/(?:^|\.)kubernetes\.io\//.test(name);
}

function hostPortConflict(pod: corev1.Pod, others: readonly corev1.Pod[]): boolean {
  const wanted = hostPorts(pod);
  if (wanted.length === 0) return false;
  const taken = others.flatMap(hostPorts);
  return wanted.some((port) =>
    taken.some(
      (other) =>
        other.port === port.port &&
        other.protocol === port.protocol &&
        (other.ip === port.ip || other.ip === "0.0.0.0" || port.ip === "0.0.0.0"),
    ),
  );
}

function hostPorts(pod: corev1.Pod): { port: number; protocol: string; ip: string }[] {
  return lastingContainers(pod).flatMap((container) =>
    (container.ports ?? [])
      .map((port) => ({
        port: port.hostPort ?? (pod.spec?.hostNetwork === true ? port.containerPort : 0),
        protocol: port.protocol ?? "TCP",
        ip: port.hostIP ?? "0.0.0.0",
      }))
      .filter((port) => port.port > 0),
  );
}

// Pod status: (pod, runtime state, probe findings) → the status the api-server is told. Pure.
//
// T1. A pod that reached Succeeded or Failed stays there, whoever wrote that phase.
// T2. lastTransitionTime of a condition moves only with its status.
// Source: generateAPIPodStatus in kubelet_pods.go.

import { formatTime } from "@lenj/apimachinery";
import { defined } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { CgroupSettings } from "../../cgroups/core/cgroup.js";
import { qosClass } from "../../cgroups/core/pod-resources.js";
import type { PodRuntimeState } from "../../cri/core/runtime-state.js";
import { podConditions } from "./conditions.js";
import { asTerminated, type ContainerStatusInput, containerStatus, type WaitingReason } from "./container-status.js";
import { isRestartableInit } from "./containers.js";
import { isStaticPod } from "./identity.js";
import { inOrderOfNode } from "./network/address-order.js";
import { isTerminalPhase, type PodPhase, podPhase } from "./phase.js";
import type { AppliedResources, ResizeState } from "./resize.js";
import { podResources } from "./resource-status.js";

/** The kubelet's own verdict on the whole pod: evicted, over its deadline, not admitted. */
export interface PodVerdict {
  readonly reason: string;
  readonly message: string;
  /** The node ends the pod for its own sake: the message of its DisruptionTarget condition. */
  readonly disruption?: string;
}

export interface PodStatusInput {
  readonly pod: corev1.Pod;
  readonly runtime: PodRuntimeState;
  readonly runtimeName: string;
  readonly findings: ContainerStatusInput["findings"];
  readonly waiting: ReadonlyMap<string, WaitingReason>;
  /** The last status known: computed before, or read from the api-server. */
  readonly previous: corev1.PodStatus;
  /** Addresses of this node, primary first. */
  readonly hostIPs: readonly string[];
  readonly nowMs: number;
  /** `stopping` while the pod terminates; `stopped` once no container is running. */
  readonly stage: "running" | "stopping" | "stopped";
  readonly verdict?: PodVerdict | undefined;
  /** The status when the pod began to terminate; absent: `previous`. */
  readonly statusAtStop?: corev1.PodStatus | undefined;
  /** What the containers run with; absent: as the pod says. */
  readonly applied?: AppliedResources;
  /** The pod with the resources that the node has admitted; absent: all that it asks for. */
  readonly allocated?: corev1.Pod;
  /** What the kernel has for the pod's cgroup. */
  readonly cgroup?: CgroupSettings | undefined;
  readonly resize?: ResizeState | undefined;
  /** The pod's runtime can make what is mounted below a volume read-only with it. */
  readonly hasRecursiveReadOnly?: boolean;
}

export function podStatus(input: PodStatusInput): corev1.PodStatus {
  const { pod, allocated = pod, cgroup } = input;
  const { phase: told, reason, message } = pod.status ?? {};
  const previous = isTerminalPhase(told) ? { ...input.previous, ...defined({ phase: told, reason, message }) } : input.previous;
  const inits = allocated.spec?.initContainers ?? [];
  const defaultWaiting = { reason: inits.length > 0 ? "PodInitializing" : "ContainerCreating", message: "" };
  const base = {
    pod: allocated,
    runtime: input.runtime,
    runtimeName: input.runtimeName,
    findings: input.findings,
    waiting: input.waiting,
    defaultWaiting,
    applied: input.applied ?? new Map(),
    hasRecursiveReadOnly: input.hasRecursiveReadOnly === true,
  };
  const initStatuses = inits.map((container) =>
    containerStatus(isRestartableInit(container) ? "sidecar" : "init", container, {
      ...base,
      previous: previous.initContainerStatuses ?? [],
    }),
  );
  const statuses = (allocated.spec?.containers ?? []).map((container) =>
    containerStatus("app", container, { ...base, previous: previous.containerStatuses ?? [] }),
  );
  const ephemeral = (pod.spec?.ephemeralContainers ?? []).map((container) =>
    containerStatus("ephemeral", container as unknown as corev1.Container, {
      ...base,
      previous: previous.ephemeralContainerStatuses ?? [],
    }),
  );

  const terminalBefore = isTerminalPhase(previous.phase);
  const isStopped = input.stage === "stopped";
  // Only a deadline overrules the containers: an evicted pod has succeeded if they all exit with 0.
  const natural = podPhase(pod, initStatuses, statuses, input.verdict === undefined ? isStopped : !isStaticPod(pod));
  const ownPhase =
    input.verdict === undefined || (natural === "Succeeded" && input.verdict.reason !== "DeadlineExceeded") ? natural : "Failed";
  const computed = terminalBefore ? (previous.phase as PodPhase) : ownPhase;
  const phase = terminalBefore ? computed : reportedPhase(input, computed);
  const reached =
    isStopped || (terminalBefore && !isAnyRunning(input.runtime))
      ? reachedContainers(pod, input.statusAtStop ?? previous, initStatuses)
      : undefined;
  const final = (status: corev1.ContainerStatus): corev1.ContainerStatus => (reached?.has(status.name) ? asTerminated(status) : status);
  const now = formatTime(input.nowMs);
  const sandbox = input.runtime.sandboxes[0];
  const ips =
    pod.spec?.hostNetwork === true
      ? input.hostIPs
      : sandbox?.ready === true || (sandbox?.ips.length ?? 0) > 0
        ? inOrderOfNode(sandbox?.ips ?? [], input.hostIPs)
        : [];
  const podIPs = ips.length > 0 ? ips : (previous.podIPs ?? []).map((entry) => entry.ip ?? "");
  // Controllers read the reason and DisruptionTarget as the pod's outcome, so both wait for the terminal phase. Upstream: mergePodStatus.
  const outcome = isTerminalPhase(phase) ? input.verdict : undefined;
  const verdict =
    (phase === "Failed" ? outcome : undefined) ??
    (terminalBefore && previous.reason !== undefined ? { reason: previous.reason, message: previous.message ?? "" } : undefined);
  return {
    ...(pod.metadata?.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
    phase,
    conditions: podConditions({
      pod,
      // A pod that stopped before it ran keeps the conditions of a pending one. One past its deadline is unready while it still runs.
      phase: isStopped || input.verdict?.reason === "DeadlineExceeded" ? computed : phase,
      initStatuses,
      statuses,
      current: previous.conditions ?? [],
      sandboxReady: sandbox?.ready === true,
      now,
      resize: input.resize,
      disruption: outcome?.disruption,
    }),
    ...(verdict === undefined ? {} : { reason: verdict.reason, message: verdict.message }),
    ...(input.hostIPs[0] === undefined ? {} : { hostIP: input.hostIPs[0], hostIPs: input.hostIPs.map((ip) => ({ ip })) }),
    ...(podIPs[0] === undefined ? {} : { podIP: podIPs[0], podIPs: podIPs.map((ip) => ({ ip })) }),
    startTime: previous.startTime ?? now,
    ...(inits.length > 0 ? { initContainerStatuses: initStatuses.map(final) } : {}),
    containerStatuses: byName(statuses.map(final)),
    ...(ephemeral.length > 0 ? { ephemeralContainerStatuses: byName(ephemeral) } : {}),
    qosClass: previous.qosClass ?? qosClass(pod),
    ...podResources({ allocated, applied: base.applied, phase, previous, cgroup }),
  };
}

const byName = (statuses: readonly corev1.ContainerStatus[]): corev1.ContainerStatus[] =>
  [...statuses].sort((left, right) => (left.name < right.name ? -1 : 1));

/**
 * Names of the containers that the pod came to: all of them once it was initialised, else the init containers up to the last
 * that shows a trace of having run, and at least the first. Upstream: hasPodInitialized, initializedContainers.
 */
function reachedContainers({ spec }: corev1.Pod, before: corev1.PodStatus, initStatuses: readonly corev1.ContainerStatus[]): Set<string> {
  const hasTrace = ({ state, lastState }: corev1.ContainerStatus): boolean =>
    (lastState?.terminated ?? state?.terminated ?? state?.running) !== undefined;
  const [lastInit, last] = [spec?.initContainers?.at(-1), before.initContainerStatuses?.at(-1)];
  const isInitialised =
    lastInit === undefined ||
    before.containerStatuses?.some(hasTrace) ||
    (isRestartableInit(lastInit) ? last?.started : last?.state?.terminated?.exitCode === 0);
  const inits = initStatuses.slice(0, Math.max(initStatuses.findLastIndex(hasTrace), 0) + 1);
  return new Set([...inits, ...(isInitialised ? (spec?.containers ?? []) : [])].map(({ name }) => name));
}

// A pod is not done before all its containers are, sidecars too, and one that stopped is done whatever it had reached.
function reportedPhase(input: PodStatusInput, phase: PodPhase): PodPhase {
  if (input.stage !== "stopped" && isTerminalPhase(phase) && isAnyRunning(input.runtime))
    return input.previous.phase === "Pending" ? "Pending" : "Running";
  if (input.stage === "stopped" && !isTerminalPhase(phase)) return "Failed";
  return phase;
}

/** Status of a pod this node refuses to run. Upstream: rejectPod. */
export function rejectedStatus(pod: corev1.Pod, verdict: PodVerdict, nowMs: number): corev1.PodStatus {
  return {
    ...(pod.metadata?.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
    phase: "Failed",
    reason: verdict.reason,
    message: `Pod was rejected: ${verdict.message}`,
    startTime: pod.status?.startTime ?? formatTime(nowMs),
    qosClass: qosClass(pod),
  };
}

function isAnyRunning(runtime: PodRuntimeState): boolean {
  return runtime.containers.some((container) => container.state === "running");
}

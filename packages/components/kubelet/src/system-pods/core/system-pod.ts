// Which pods are system pods, and their status from what the lab has observed. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import type { ContainerRecord, PodRuntimeState } from "../../cri/core/runtime-state.js";
import { podIdentity, podNamespace, podUID } from "../../pods/core/identity.js";
import { parseTime } from "../../pods/core/parse-time.js";
import { podStatus } from "../../pods/core/status.js";
import type { PodUsage } from "../../stats/core/usage.js";
import {
  type ComponentRun,
  componentAnnotation,
  runtimeName,
  type SystemPodClaim,
  type SystemPodState,
  systemImagePrefix,
} from "./protocol.js";

const controllers: Readonly<Record<string, RegExp>> = { dns: /^ReplicaSet\/coredns-[^-]+$/, proxy: /^DaemonSet\/kube-proxy$/ };

const containerOf = (pod: corev1.Pod): corev1.Container => pod.spec?.containers?.[0] ?? { name: "" };

/** For a pod of the api-server. A copy of a system pod, or one with another image or a further container, is an ordinary pod. */
export function isSystemPod(pod: corev1.Pod): boolean {
  const component = pod.metadata?.annotations?.[componentAnnotation] ?? "";
  const owner = pod.metadata?.ownerReferences?.find(({ controller }) => controller === true);
  return (
    podNamespace(pod) === "kube-system" &&
    Object.hasOwn(controllers, component) &&
    controllers[component]?.test(`${owner?.kind}/${owner?.name}`) === true &&
    [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].length === 1 &&
    containerOf(pod).image?.startsWith(`${systemImagePrefix}${component}:`) === true
  );
}

export function claimOf(pod: corev1.Pod, isTerminating: boolean): SystemPodClaim {
  const { containerID, restartCount = 0, state, lastState } = pod.status?.containerStatuses?.[0] ?? {};
  const ended = state?.running === undefined ? (state?.terminated ?? lastState?.terminated) : undefined;
  const timeOf = (text: string | null | undefined): number => parseTime(text ?? "") ?? 0;
  const lastRun = containerID && {
    id: containerID.replace(/^.*:\/\//, ""),
    restartCount,
    startedAtMs: timeOf((state?.running ?? ended)?.startedAt),
    ...(ended && { exit: { atMs: timeOf(ended.finishedAt), code: ended.exitCode ?? 0 } }),
  };
  const component = pod.metadata?.annotations?.[componentAnnotation] ?? "";
  return { uid: podUID(pod), component, isTerminating, podIP: pod.status?.podIP, lastRun: lastRun || undefined };
}

export const isRunning = ({ runs: [run] }: SystemPodState): boolean => run !== undefined && run.exit === undefined;

function recordOf(pod: corev1.Pod, { id, restartCount, startedAtMs, exit, log }: ComponentRun): ContainerRecord {
  const { name, image = "" } = containerOf(pod);
  return {
    id,
    sandboxID: "",
    name,
    image,
    imageID: image,
    hash: "",
    message: "",
    restartCount,
    createdAtMs: startedAtMs,
    startedAtMs,
    state: exit === undefined ? "running" : "exited",
    finishedAtMs: exit?.atMs ?? 0,
    exitCode: exit?.code ?? 0,
    reason: exit?.reason ?? "",
    logPath: log?.path ?? "",
    ...(log && { logPart: log }),
  };
}

export function runtimeStateOf(pod: corev1.Pod, { address, runs }: SystemPodState): PodRuntimeState {
  const sandbox = { id: "", attempt: 0, ready: true, createdAtMs: 0, hostNetwork: false };
  return {
    ...podIdentity(pod),
    sandboxes: address === undefined ? [] : [{ ...sandbox, ips: [address] }],
    containers: runs.map((run) => recordOf(pod, run)),
  };
}

export interface SystemStatusInput {
  readonly pod: corev1.Pod;
  readonly state: SystemPodState;
  readonly previous: corev1.PodStatus;
  readonly isTerminating: boolean;
  readonly hostIPs: readonly string[];
  readonly nowMs: number;
}

export function systemPodStatus({ pod, state, isTerminating, ...rest }: SystemStatusInput): corev1.PodStatus {
  const container = containerOf(pod);
  const passes = (): "success" => "success";
  // The lab's health check is the readiness probe, and a control plane component has an address of its own.
  const hostNetwork = rest.hostIPs[0] === state.address;
  return podStatus({
    ...rest,
    pod: { ...pod, spec: { ...pod.spec, hostNetwork, containers: [{ ...container, readinessProbe: {} }] } },
    runtime: runtimeStateOf(pod, state),
    runtimeName,
    findings: { liveness: passes, startup: passes, readiness: () => (state.problem === undefined ? "success" : "failure") },
    waiting: new Map(state.waiting === undefined ? [] : [[container.name, state.waiting]]),
    stage: isTerminating ? (isRunning(state) ? "stopping" : "stopped") : "running",
  });
}

export function usageOf(pod: corev1.Pod, { usage, runs: [run] }: SystemPodState): PodUsage[] {
  if (usage === undefined || run === undefined) return [];
  const { atMs, cpuNanoSeconds, nanoCores, memoryBytes } = usage;
  const measured = {
    cgroup: "",
    startedAtMs: run.startedAtMs,
    cpu: { atMs, totalNanoSeconds: cpuNanoSeconds, nanoCores },
    memory: { atMs, usageBytes: memoryBytes, workingSetBytes: memoryBytes, rssBytes: memoryBytes },
  };
  const { name, image = "" } = containerOf(pod);
  const container = { ...measured, id: run.id, name, image, group: {}, limits: { milliCPU: 0, memoryBytes: 0 } };
  return [{ ...podIdentity(pod), ...measured, sandboxID: "", links: [], containers: [container] }];
}

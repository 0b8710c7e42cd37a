// What the container runtime was last seen to hold for one pod. Filled by cri/drivers/pod-observer.ts, read by every decision.

import { equalJSON } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";

/** A sandbox as the runtime reports it. Times are epoch milliseconds. */
export interface SandboxRecord {
  readonly id: string;
  readonly attempt: number;
  readonly ready: boolean;
  readonly createdAtMs: number;
  /** Primary address first; empty for host-network sandboxes and while the network is not up. */
  readonly ips: readonly string[];
  readonly hostNetwork: boolean;
}

export type ContainerState = "created" | "running" | "exited" | "unknown";

/** A container as the runtime reports it, with the kubelet's own annotations read back. */
export interface ContainerRecord {
  readonly id: string;
  readonly sandboxID: string;
  readonly name: string;
  readonly state: ContainerState;
  readonly createdAtMs: number;
  /** 0 when it never started. */
  readonly startedAtMs: number;
  /** 0 while it has not exited. */
  readonly finishedAtMs: number;
  readonly exitCode: number;
  readonly reason: string;
  /** The runtime's message, or the termination message the container left. */
  readonly message: string;
  /** As the pod asked for it. */
  readonly image: string;
  readonly imageID: string;
  readonly restartCount: number;
  /** Hash of the container definition it was created from; empty when the annotation is missing. */
  readonly hash: string;
  /** Whom it runs as; absent when the runtime does not say. */
  readonly user?: corev1.LinuxContainerUser;
  /** Absolute path of its log file, empty when the runtime does not say. */
  readonly logPath: string;
  /** For a system pod: the bytes of that file that this run wrote, which are not in the CRI form. */
  readonly logPart?: { readonly start: number; readonly end?: number };
}

/** One pod in the runtime: newest sandbox first, newest container first. */
export interface PodRuntimeState {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly sandboxes: readonly SandboxRecord[];
  readonly containers: readonly ContainerRecord[];
}

/** Runtime name and container ID as the API shows them: "containerd://0123". */
export function formatContainerID(runtimeName: string, id: string): string {
  return `${runtimeName}://${id}`;
}

/** The newest container of that name, or undefined. */
export function latestContainer(runtime: PodRuntimeState, name: string): ContainerRecord | undefined {
  return runtime.containers.find((container) => container.name === name);
}

/** The newest container of that name that has ended: what the wait before a restart counts from. */
export function latestExit(runtime: PodRuntimeState, name: string): ContainerRecord | undefined {
  return runtime.containers.find((container) => container.name === name && container.state === "exited");
}

/** Nothing in the runtime for this pod. */
export function emptyRuntimeState(uid: string, namespace: string, name: string): PodRuntimeState {
  return { uid, namespace, name, sandboxes: [], containers: [] };
}

/** Whether a container or sandbox has ended since `before`, or vanished while it ran. */
export function hasEndedBetween(before: PodRuntimeState, after: PodRuntimeState): boolean {
  const [was, is] = [hasEndedByID(before), hasEndedByID(after)];
  return [...is].some(([id, hasEnded]) => hasEnded && was.get(id) !== true) || [...was].some(([id, hasEnded]) => !hasEnded && !is.has(id));
}

/** Whether `after` differs from `before` only by exited containers that were removed. */
export function hasOnlyLostGarbage(before: PodRuntimeState | undefined, after: PodRuntimeState | undefined): boolean {
  if (before === undefined || after === undefined) return false;
  const kept = before.containers.filter(({ id, state }) => state !== "exited" || after.containers.some((other) => other.id === id));
  return equalJSON({ ...before, containers: kept }, after);
}

function hasEndedByID({ containers, sandboxes }: PodRuntimeState): Map<string, boolean> {
  return new Map([
    ...containers.map(({ id, state }) => [id, state === "exited" || state === "unknown"] as const),
    ...sandboxes.map(({ id, ready }) => [id, !ready] as const),
  ]);
}

// Wire messages of the runtime → records of the core; termination messages are read from disk here.
import type * as wire from "@lenj/proto/cri";
import { NamespaceMode, PodSandboxState, ContainerState as WireState } from "@lenj/proto/cri";
import { readEnd, readLogTail } from "../../logs/drivers/log-tail.js";
import { annotations, labels } from "../../pods/core/identity.js";
import { absolutePath } from "../../volumes/core/sub-path.js";
import type { ContainerRecord, ContainerState, SandboxRecord } from "../core/runtime-state.js";

const maxTerminationMessageBytes = 4096;
const fallbackBytes = 2048;
const fallbackLines = 80;

export function readSandboxRecord(status: wire.PodSandboxStatus): SandboxRecord {
  const primary = status.network?.ip ?? "";
  return {
    id: status.id,
    attempt: status.metadata?.attempt ?? 0,
    ready: status.state === PodSandboxState.SANDBOX_READY,
    createdAtMs: toMs(status.createdAt),
    ips: [primary, ...(status.network?.additionalIps ?? []).map((entry) => entry.ip)].filter((ip) => ip !== ""),
    hostNetwork: status.linux?.namespaces?.options?.network === NamespaceMode.NODE,
  };
}

const states: Readonly<Record<number, ContainerState>> = {
  [WireState.CONTAINER_CREATED]: "created",
  [WireState.CONTAINER_RUNNING]: "running",
  [WireState.CONTAINER_EXITED]: "exited",
  [WireState.CONTAINER_UNKNOWN]: "unknown",
};

export function containerStateOf(state: WireState): ContainerState {
  return states[state] ?? "unknown";
}

export async function readContainerRecord(item: wire.Container, status: wire.ContainerStatus): Promise<ContainerRecord> {
  const state = containerStateOf(status.state);
  const own = status.annotations;
  const user = status.user?.linux;
  return {
    id: status.id,
    sandboxID: item.podSandboxId,
    name: status.labels[labels.containerName] ?? status.metadata?.name ?? "",
    state,
    createdAtMs: toMs(status.createdAt),
    startedAtMs: toMs(status.startedAt),
    finishedAtMs: state === "exited" ? toMs(status.finishedAt) : 0,
    exitCode: status.exitCode,
    reason: status.reason,
    message: state === "exited" ? await terminationMessage(status) : status.message,
    image: status.image?.userSpecifiedImage || status.image?.image || "",
    imageID: status.imageRef,
    restartCount: Number(own[annotations.restartCount] ?? status.metadata?.attempt ?? 0),
    hash: own[annotations.containerHash] ?? "",
    logPath: status.logPath,
    ...(user === undefined
      ? {}
      : { user: { uid: Number(user.uid), gid: Number(user.gid), supplementalGroups: user.supplementalGroups.map(Number) } }),
  };
}

// The message the container left in its file; with FallbackToLogsOnError the end of its log when it failed silently.
async function terminationMessage(status: wire.ContainerStatus): Promise<string> {
  const path = status.annotations[annotations.terminationMessagePath];
  const mount = status.mounts.find((candidate) => path !== undefined && candidate.containerPath === absolutePath(path));
  // The end says why the program gave up.
  const own = mount === undefined ? "" : await readEnd(mount.hostPath, maxTerminationMessageBytes);
  const fallback = status.annotations[annotations.terminationMessagePolicy] === "FallbackToLogsOnError" && status.exitCode !== 0;
  const isFromLog = own === "" && fallback && status.logPath !== "";
  const message = isFromLog ? await readLogTail(status.logPath, { lines: fallbackLines, bytes: fallbackBytes }) : own;
  return [status.message, message].filter((part) => part !== "").join(": ");
}

function toMs(nanoseconds: bigint): number {
  // Containers that never started carry Go's zero time, which lies before the epoch.
  return nanoseconds <= 0n ? 0 : Number(nanoseconds / 1_000n) / 1_000;
}

// API status of each container from what the runtime holds. Upstream: convertToAPIContainerStatuses.

import { formatTime } from "@lenj/apimachinery";
import { decodeUTF8, encodeUTF8, utf8Length } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import { type ContainerRecord, formatContainerID, type PodRuntimeState } from "../../cri/core/runtime-state.js";
import { qualifiedName } from "../../images/core/image-name.js";
import { mountStatuses } from "../../volumes/core/recursive-read-only.js";
import { type ContainerRole, podContainers, shouldStart } from "./containers.js";
import type { ContainerFindings } from "./plan-draft.js";
import type { AppliedResources } from "./resize.js";
import { runningResources } from "./resource-status.js";

/** Why a container that is not running is not: what the last attempt to start it ended with. */
export interface WaitingReason {
  readonly reason: string;
  readonly message: string;
  /** It was ended in order to start again, whatever its exit code says. */
  readonly isCertain?: boolean;
}

/** The reason of containers that exited or were stopped because all containers of the pod restart. */
export const restartingAllContainers = {
  reason: "RestartingAllContainers",
  message: "The container is removed because RestartAllContainers in place",
};

export interface ContainerStatusInput {
  /** With the resources that the node has admitted. */
  readonly pod: corev1.Pod;
  readonly runtime: PodRuntimeState;
  /** "containerd", "lenj": scheme of container IDs. */
  readonly runtimeName: string;
  readonly findings: ContainerFindings & { readiness(containerID: string): "success" | "failure" | "unknown" };
  readonly waiting: ReadonlyMap<string, WaitingReason>;
  readonly previous: readonly corev1.ContainerStatus[];
  /** Waiting reason of containers nothing is known of yet. */
  readonly defaultWaiting: WaitingReason;
  readonly applied: AppliedResources;
  readonly hasRecursiveReadOnly: boolean;
}

export function containerStatus(role: ContainerRole, container: corev1.Container, input: ContainerStatusInput): corev1.ContainerStatus {
  const records = input.runtime.containers.filter((record) => record.name === container.name);
  const previous = input.previous.find((candidate) => candidate.name === container.name);
  const latest = records[0];
  const status = latest === undefined ? unseen(container, previous, input) : seen(container, latest, records[1], previous, input);
  // Its containers prove that the pod was initialized.
  if (role === "init" && latest === undefined && status.state?.waiting !== undefined && hasAppContainer(input))
    status.state = { terminated: { ...vanished(forgottenInit), exitCode: 0 } };
  const bytesMax = Math.floor(podMessageBytesMax / podContainers(input.pod).length);
  status.state = withShortMessage(status.state ?? {}, bytesMax);
  status.lastState = withShortMessage(status.lastState ?? {}, bytesMax);
  if (role === "init") status.started = latest?.state === "running";
  else if (role !== "ephemeral") status.started = hasStarted(container, latest, input);
  status.ready = isReady(role, container, latest, status, input);
  if ((container.volumeMounts ?? []).length > 0) status.volumeMounts = mountStatuses(container, input.hasRecursiveReadOnly);
  const resources = container.resources ?? {};
  // Only of a container that was created. An empty one counts too: by that upstream's api-server knows a node that can resize.
  if (status.containerID !== undefined) {
    status.resources = latest?.state === "running" ? runningResources(container, input.pod, input.applied) : resources;
    if (resources.requests !== undefined) status.allocatedResources = resources.requests;
  }
  return status;
}

const forgottenInit: WaitingReason = {
  reason: "Completed",
  message: "Unable to get init container status from container runtime and pod has been initialized, treat it as exited normally",
};

const hasAppContainer = ({ pod, runtime }: ContainerStatusInput): boolean =>
  runtime.containers.some(({ name, state }) => state !== "unknown" && pod.spec?.containers.some((own) => own.name === name));

/** The termination messages of a pod's containers share this. Upstream: normalizeStatus in pkg/kubelet/status. */
const podMessageBytesMax = 12 * 1024;

function withShortMessage(state: corev1.ContainerState, bytesMax: number): corev1.ContainerState {
  const { terminated } = state;
  if (terminated?.message === undefined || utf8Length(terminated.message) <= bytesMax) return state;
  // A character that is cut in two would grow again as U+FFFD.
  const message = decodeUTF8(encodeUTF8(terminated.message), 0, bytesMax).replace(/\ufffd$/, "");
  return { terminated: { ...terminated, message } };
}

function seen(
  container: corev1.Container,
  latest: ContainerRecord,
  before: ContainerRecord | undefined,
  previous: corev1.ContainerStatus | undefined,
  input: ContainerStatusInput,
): corev1.ContainerStatus {
  // If the container will start again, the last start error is its waiting reason.
  const told = input.waiting.get(container.name);
  if (told === restartingAllContainers) {
    return { ...unseen(container, undefined, input), lastState: { terminated: vanished(told) }, restartCount: latest.restartCount + 1 };
  }
  const waiting = told?.isCertain === true || shouldStart(input.pod, container, latest) ? told : undefined;
  const status: corev1.ContainerStatus = {
    name: container.name,
    state: {},
    lastState: {},
    ready: false,
    restartCount: latest.restartCount,
    image: latest.image === "" ? (container.image ?? "") : qualifiedName(latest.image),
    imageID: latest.imageID,
    containerID: formatContainerID(input.runtimeName, latest.id),
  };
  if (latest.user !== undefined) status.user = { linux: latest.user };
  const ended = latest.state === "exited" || latest.state === "unknown" ? terminated(latest, input.runtimeName) : undefined;
  if (latest.state === "running") status.state = { running: { startedAt: formatTime(latest.startedAtMs) } };
  else if (waiting !== undefined) {
    status.state = { waiting: { reason: waiting.reason, ...(waiting.message === "" ? {} : { message: waiting.message }) } };
    if (ended !== undefined) status.lastState = { terminated: ended };
    return status;
  } else if (ended !== undefined) status.state = { terminated: ended };
  else status.state = { waiting: { reason: input.defaultWaiting.reason } };
  if (before?.state === "exited") status.lastState = { terminated: terminated(before, input.runtimeName) };
  // The runtime may have removed the previous instance, but the API status still has it.
  else if (previous?.restartCount === latest.restartCount && previous.lastState !== undefined) status.lastState = previous.lastState;
  else if (previous?.restartCount === latest.restartCount - 1) {
    const last = previous.state?.terminated === undefined ? previous.lastState : previous.state;
    if (last !== undefined) status.lastState = last;
  }
  return status;
}

// Not in the runtime: never created, or lost after it was.
function unseen(
  container: corev1.Container,
  previous: corev1.ContainerStatus | undefined,
  input: ContainerStatusInput,
): corev1.ContainerStatus {
  const isDeleted = input.pod.metadata?.deletionTimestamp !== undefined;
  const waiting = (isDeleted ? undefined : input.waiting.get(container.name)) ?? input.defaultWaiting;
  const status: corev1.ContainerStatus = {
    name: container.name,
    state: { waiting: { reason: waiting.reason, ...(waiting.message === "" ? {} : { message: waiting.message }) } },
    lastState: {},
    ready: false,
    restartCount: previous?.restartCount ?? 0,
    image: container.image ?? "",
    imageID: "",
  };
  if (previous?.state?.terminated !== undefined) {
    status.state = previous.state;
    status.imageID = previous.imageID ?? "";
    if (previous.containerID !== undefined) status.containerID = previous.containerID;
    if (previous.lastState !== undefined) status.lastState = previous.lastState;
    return status;
  }
  // A known end of the run before is not replaced by an unknown one.
  if (previous?.state?.running === undefined || previous.lastState?.terminated?.containerID !== undefined) {
    if (previous?.lastState !== undefined) status.lastState = previous.lastState;
    // Its restart is still to come.
    if (previous?.state?.waiting !== undefined && previous.containerID !== undefined) status.containerID = previous.containerID;
    return status;
  }
  status.lastState = { terminated: vanished(notLocated("deleted.  The container used to be Running")) };
  if (!isDeleted) status.restartCount += 1;
  return status;
}

const notLocated = (when: string): WaitingReason => ({
  reason: "ContainerStatusUnknown",
  message: `The container could not be located when the pod was ${when}`,
});

const vanished = (why: WaitingReason): corev1.ContainerStateTerminated => ({
  ...why,
  exitCode: 137,
  startedAt: null as never,
  finishedAt: null as never,
});

/** A container that a finished pod had come to has terminated, whether or not it ever ran. */
export function asTerminated(status: corev1.ContainerStatus): corev1.ContainerStatus {
  return status.state?.terminated === undefined ? { ...status, state: { terminated: vanished(notLocated("terminated")) } } : status;
}

function terminated(record: ContainerRecord, runtimeName: string): corev1.ContainerStateTerminated {
  if (record.state === "unknown") return { ...vanished(notLocated("terminated")), containerID: formatContainerID(runtimeName, record.id) };
  return {
    exitCode: record.exitCode,
    reason: record.reason !== "" ? record.reason : record.exitCode === 0 ? "Completed" : "Error",
    ...(record.message === "" ? {} : { message: record.message }),
    // 1970 for a container that did not get as far as running.
    startedAt: formatTime(record.startedAtMs),
    finishedAt: formatTime(record.finishedAtMs),
    containerID: formatContainerID(runtimeName, record.id),
  };
}

function hasStarted(container: corev1.Container, latest: ContainerRecord | undefined, input: ContainerStatusInput): boolean {
  if (latest?.state !== "running") return false;
  return container.startupProbe === undefined || input.findings.startup(latest.id) === "success";
}

function isReady(
  role: ContainerRole,
  container: corev1.Container,
  latest: ContainerRecord | undefined,
  status: corev1.ContainerStatus,
  input: ContainerStatusInput,
): boolean {
  if (role === "init") return status.state?.terminated !== undefined && status.state.terminated.exitCode === 0;
  if (role === "ephemeral" || latest?.state !== "running" || status.started !== true) return false;
  return container.readinessProbe === undefined || input.findings.readiness(latest.id) === "success";
}

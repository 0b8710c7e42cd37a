// Starting one container: image, configuration, create, start, postStart hook. Upstream: startContainer in kuberuntime_container.go.

import { decodeBase64, decodeLossless } from "@lenj/base/bytes";
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { formatCPUSet } from "../cpu-manager/core/cpu-set.js";
import { containerConfig } from "../cri/core/container-config.js";
import type { Draft } from "../cri/core/draft.js";
import { criErrorMessage, describeCRIError } from "../cri/core/errors.js";
import type { cri as wire } from "../cri/core/messages.js";
import { latestContainer, type PodRuntimeState } from "../cri/core/runtime-state.js";
import { ensureImageVolumes } from "../images/image-volumes.js";
import { reportMissingPullSecrets } from "../images/missing-secrets.js";
import { containerDevices, containerMounts } from "./container-mounts.js";
import type { ContainerRole } from "./core/containers.js";
import { containerEnvironment, environmentReferences } from "./core/env/environment.js";
import type { DownwardFacts } from "./core/env/field-ref.js";
import { serviceVariables } from "./core/env/service-variables.js";
import { isKubeletCoreError, KubeletCoreError } from "./core/errors.js";
import { podIdentity, podNamespace, podUID } from "./core/identity.js";
import { probeGraceSeconds } from "./core/termination.js";
import type { UserRange } from "./core/user-range.js";
import { runHook } from "./lifecycle-hooks.js";
import type { PodPorts, PulledImage, ReadyVolume } from "./pod-ports.js";
import { stopContainer } from "./pod-stopper.js";

export interface StartInput {
  readonly facts: DownwardFacts;
  readonly role: ContainerRole;
  readonly container: corev1.Container;
  readonly runtime: PodRuntimeState;
  readonly sandboxID: string;
  readonly sandboxConfig: Draft<wire.PodSandboxConfig>;
  readonly volumes: ReadonlyMap<string, ReadyVolume>;
  /** Path of the hosts file made for the pod. */
  readonly hostsFile: string;
  /** The restart count from the pod's status, for a container that the runtime no longer has. */
  readonly previousRestarts: number | undefined;
  /** Users of the pod's own. */
  readonly users: UserRange | undefined;
  readonly signal: AbortSignal;
}

/** Why a container does not run: the waiting state to report. */
export interface StartFailure {
  readonly reason: string;
  readonly message: string;
  /** Monotonic; undefined: at the usual retry. */
  readonly retryAtMs?: number | undefined;
}

export async function startContainer(ports: PodPorts, input: StartInput): Promise<StartFailure | undefined> {
  const { pod } = input.facts;
  const { container, signal } = input;
  const record = (type: "Normal" | "Warning", reason: string, message: string): void =>
    ports.events.record(pod, type, reason, message, container.name);
  // Not awaited: a container whose image is present restarts without the API server.
  void reportMissingPullSecrets(ports, pod, signal);
  const image = await ports.images.ensure({ pod, container, sandboxConfig: input.sandboxConfig, event: record, signal });
  if ("reason" in image) {
    record("Warning", "Failed", `Error: ${image.reason}`);
    return image;
  }
  const imageVolumes = await ensureImageVolumes(ports.images, {
    pod,
    container,
    sandboxConfig: input.sandboxConfig,
    // The pull of a volume is the pod's, not a container's.
    event: (type, reason, message) => ports.events.record(pod, type, reason, message),
    signal,
  });
  if ("reason" in imageVolumes) {
    record("Warning", "Failed", `Error: ${imageVolumes.reason}`);
    return imageVolumes;
  }
  const attempt = nextAttempt(input);
  let config: Draft<wire.ContainerConfig>;
  try {
    config = await configure(ports, input, image, imageVolumes, attempt);
  } catch (error) {
    if (signal.aborted) throw error;
    const message = isKubeletCoreError(error) ? error.message : (error as Error).message;
    record("Warning", "Failed", `Error: ${message}`);
    return { reason: "CreateContainerConfigError", message };
  }
  let containerID: string;
  try {
    containerID = await ports.cri.createContainer(input.sandboxID, config, input.sandboxConfig, { signal });
  } catch (error) {
    if (signal.aborted) throw error;
    const message = criErrorMessage(error);
    record("Warning", "Failed", `Error: ${message}`);
    return { reason: "CreateContainerError", message };
  }
  record("Normal", "Created", "Container created");
  // It is not judged before its hook has ended.
  const release = ports.probes.hold(podUID(pod), container.name);
  return launch(ports, input, { id: containerID, attempt }).finally(release);
}

async function launch(
  ports: PodPorts,
  input: StartInput,
  { id: containerID, attempt }: { id: string; attempt: number },
): Promise<StartFailure | undefined> {
  const {
    container,
    facts: { pod },
  } = input;
  try {
    // From here on an abort must not leave a container half started: the call itself is short.
    await ports.cri.startContainer(containerID);
  } catch (error) {
    const message = criErrorMessage(error);
    // Without the ID, the Events of repeated attempts are counted as one.
    ports.events.record(pod, "Warning", "Failed", `Error: ${message.replaceAll(containerID, container.name)}`, container.name);
    return { reason: "RunContainerError", message };
  }
  ports.events.record(pod, "Normal", "Started", "Container started", container.name);
  const limitsProblem = ports.limitsProblem?.();
  const limits = { ...pod.spec?.resources?.limits, ...container.resources?.limits };
  if (limitsProblem !== undefined && limits["cpu"] !== undefined)
    ports.events.record(pod, "Warning", "LimitsNotEnforced", `The CPU limit has no effect, because ${limitsProblem}`, container.name);
  await ports.files.linkLog(podIdentity(pod), { name: container.name, id: containerID, attempt });
  return runPostStart(ports, input, containerID);
}

function nextAttempt(input: StartInput): number {
  const latest = latestContainer(input.runtime, input.container.name);
  if (latest !== undefined) return latest.restartCount + 1;
  return input.previousRestarts === undefined ? 0 : input.previousRestarts + 1;
}

async function configure(
  ports: PodPorts,
  input: StartInput,
  image: PulledImage,
  imageVolumes: ReadonlyMap<string, string>,
  attempt: number,
): Promise<Draft<wire.ContainerConfig>> {
  const { facts, container } = input;
  const edits = await ports.devices?.editsOf(facts.pod, container, input.signal);
  const environment = new Map([...Object.entries(edits?.envs ?? {}), ...(await readEnvironment(ports, input))]);
  const { volumes, hostsFile } = input;
  const mounts = await containerMounts(ports, { pod: facts.pod, container, volumes, imageVolumes, environment, hostsFile });
  const target = (container as corev1.EphemeralContainer).targetContainerName;
  const targetID = target === undefined || target === "" ? undefined : latestContainer(input.runtime, target)?.id;
  if (target !== undefined && target !== "" && targetID === undefined)
    throw new KubeletCoreError("CONFIG", `unable to find target container ${target}`);
  if (imageVolumes.size > 0) ports.files.recordImageVolumes?.(podUID(facts.pod), container.name, imageVolumes);
  await ports.files.prepareLog(podIdentity(facts.pod), container.name);
  return containerConfig({
    pod: facts.pod,
    container,
    attempt,
    imageID: image.id,
    imageUser: image.user,
    environment,
    mounts,
    devices: containerDevices(container, volumes),
    edits,
    targetID,
    memoryCapacityBytes: ports.settings.memoryCapacityBytes,
    swapBytes: ports.settings.swapBytes,
    killsWholeOnOOM: ports.settings.killsWholeOnOOM,
    cpusetCpus: ports.cpus?.cpusOf(facts.pod, container.name),
    hasOwnCPUs: ports.cpus?.hasOwnCPUs(facts.pod, container.name),
    cpusetMems: formatCPUSet(ports.memory?.nodesOf(facts.pod, container.name) ?? []),
    seccomp: ports.settings.seccomp,
    volumeGroups: [...volumes.values()].flatMap(({ groupID }) => groupID ?? []),
    users: input.users,
  });
}

async function readEnvironment(ports: PodPorts, input: StartInput): Promise<Map<string, string>> {
  const { facts, container, signal } = input;
  const namespace = podNamespace(facts.pod);
  const references = environmentReferences(container);
  const [configMaps, secrets] = await Promise.all([
    ports.objects.getAll<corev1.ConfigMap>(resources.configMaps, namespace, references.configMaps, signal, facts.pod),
    ports.objects.getAll<corev1.Secret>(resources.secrets, namespace, references.secrets, signal, facts.pod),
  ]);
  const files = new Map<string, string>();
  for (const { volumeName, path } of references.files) {
    const volume = input.volumes.get(volumeName);
    if (volume === undefined)
      throw new KubeletCoreError("CONFIG", `cannot find the volume ${JSON.stringify(volumeName)} referenced by FileKeyRef`);
    const text = await ports.volumes.readFile(volume.path, path);
    if (text !== undefined) files.set(`${volumeName}/${path}`, text);
  }
  return containerEnvironment(container, {
    ...facts,
    file: (volumeName, path) => files.get(`${volumeName}/${path}`),
    configMap: (name) => configMaps.get(name),
    secret: (name) => secrets.get(name),
    decodeBase64: (text) => decodeLossless(decodeBase64(text)),
    serviceVariables: serviceVariables(ports.services(), namespace, facts.pod.spec?.enableServiceLinks !== false),
  });
}

async function runPostStart(ports: PodPorts, input: StartInput, containerID: string): Promise<StartFailure | undefined> {
  const { container, facts, signal } = input;
  const handler = container.lifecycle?.postStart;
  if (handler === undefined) return undefined;
  const podIP = input.runtime.sandboxes[0]?.ips[0] ?? "";
  try {
    await runHook(ports, handler, { pod: facts.pod, containerID, container, podIP, timeoutMs: 0, signal });
    return undefined;
  } catch (error) {
    if (signal.aborted) throw error;
    const message = (error as Error).message;
    ports.events.record(facts.pod, "Warning", "FailedPostStartHook", `PostStartHook failed`, container.name);
    // The process may be busy with something that must not be cut off: it is stopped like any other.
    await stopContainer(ports, {
      pod: facts.pod,
      container,
      containerID,
      name: container.name,
      graceSeconds: probeGraceSeconds(facts.pod, container, "unknown"),
      message: "FailedPostStartHook",
      podIP,
      signal,
    }).catch((cause: unknown) => {
      if (signal.aborted) throw cause;
      ports.logger.warn("Failed to stop a container whose postStart hook failed", { error: describeCRIError(cause) });
    });
    return { reason: "PostStartHookError", message };
  }
}

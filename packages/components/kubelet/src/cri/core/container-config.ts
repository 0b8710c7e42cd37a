// ContainerConfig of a container. Upstream: kuberuntime_container.go generateContainerConfig, labels.go.
import { asBytes, encodeLossless } from "@lenj/base/bytes";
import type { corev1 } from "@lenj/proto/k8s";
import { containerSettings, oomScoreAdj } from "../../cgroups/core/cgroup.js";
import { swapLimitBytes } from "../../cgroups/core/swap.js";
import type { DeviceEdits } from "../../devices/core/edits.js";
import { hashContainer } from "../../pods/core/container-hash.js";
import { expand } from "../../pods/core/env/expand.js";
import { annotations, labels, podName, podNamespace, podUID } from "../../pods/core/identity.js";
import { type Draft, signalNames } from "./draft.js";
import type { cri } from "./messages.js";
import { userMappings } from "./sandbox-config.js";
import { containerSecurity, type SecurityInput } from "./security-context.js";

export interface ContainerConfigInput extends SecurityInput {
  /** How often this container was started before. */
  readonly attempt: number;
  readonly imageID: string;
  readonly environment: ReadonlyMap<string, string>;
  readonly mounts: readonly Draft<cri.Mount>[];
  readonly devices: readonly Draft<cri.Device>[];
  /** Of DRA drivers and device plugins. `environment` has their variables already. */
  readonly edits?: DeviceEdits | undefined;
  readonly memoryCapacityBytes: number;
  /** The node's, where containers have a part of it; absent: as the runtime has it. */
  readonly swapBytes?: number | undefined;
  /** A container that runs out of memory loses all its processes, not only the largest. */
  readonly killsWholeOnOOM?: boolean | undefined;
  /** The CPUs that it may run on; absent: all. */
  readonly cpusetCpus?: string | undefined;
  /** Those CPUs are exclusive. */
  readonly hasOwnCPUs?: boolean | undefined;
  /** Memory nodes (NUMA); empty: any. */
  readonly cpusetMems?: string | undefined;
}

/** Path of the log file under the pod's log directory. */
export function containerLogPath(name: string, attempt: number): string {
  return `${name}/${attempt}.log`;
}

export function containerConfig(input: ContainerConfigInput): Draft<cri.ContainerConfig> {
  const { pod, container } = input;
  const lookup = (name: string): string | undefined => input.environment.get(name);
  const mappings = userMappings(input.users);
  const { edits } = input;
  const mounts = [...(edits?.mounts ?? []), ...input.mounts];
  return {
    metadata: { name: container.name, attempt: input.attempt },
    image: { image: input.imageID, userSpecifiedImage: container.image ?? "" },
    command: (container.command ?? []).map((word) => expand(word, lookup)),
    args: (container.args ?? []).map((word) => expand(word, lookup)),
    workingDir: container.workingDir ?? "",
    envs: [...input.environment].map(([key, value]) => ({ key, value: asBytes(encodeLossless(value)) })),
    mounts: input.users === undefined ? mounts : mounts.map((mount) => ({ ...mount, uidMappings: mappings, gidMappings: mappings })),
    devices: [...(edits?.devices ?? []), ...input.devices],
    CDIDevices: edits?.cdiDevices ?? [],
    labels: {
      [labels.podName]: podName(pod),
      [labels.podNamespace]: podNamespace(pod),
      [labels.podUID]: podUID(pod),
      [labels.containerName]: container.name,
    },
    annotations: { ...edits?.annotations, ...containerAnnotations(pod, container, input.attempt) },
    logPath: containerLogPath(container.name, input.attempt),
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    stopSignal: Math.max(signalNames.indexOf(container.lifecycle?.stopSignal ?? ""), 0),
    linux: {
      resources: {
        ...containerResources(pod, container, input.memoryCapacityBytes, input.hasOwnCPUs),
        cpusetCpus: input.cpusetCpus ?? "",
        cpusetMems: input.cpusetMems ?? "",
        unified: { ...swapSettings(input), ...(input.killsWholeOnOOM === true && { "memory.oom.group": "1" }) },
      },
      securityContext: containerSecurity(input),
    },
  };
}

function swapSettings({ pod, container, memoryCapacityBytes: memoryBytes, swapBytes }: ContainerConfigInput): Record<string, string> {
  return swapBytes === undefined ? {} : { "memory.swap.max": String(swapLimitBytes(pod, container, { memoryBytes, swapBytes })) };
}

/** Limits of a container when it is made, and when it is resized. Exclusive CPUs are not throttled. */
export function containerResources(
  pod: corev1.Pod,
  container: corev1.Container,
  memoryCapacityBytes: number,
  hasOwnCPUs = false,
): Draft<cri.LinuxContainerResources> {
  const settings = containerSettings(container, pod);
  return {
    cpuShares: BigInt(settings.cpuShares),
    cpuQuota: BigInt(hasOwnCPUs ? 0 : (settings.cpuQuotaUs ?? 0)),
    cpuPeriod: BigInt(settings.cpuPeriodUs ?? 0),
    memoryLimitInBytes: BigInt(settings.memoryLimitBytes ?? 0),
    oomScoreAdj: BigInt(oomScoreAdj(pod, container, memoryCapacityBytes)),
  };
}

// What a restarted kubelet, or one that meets a pod it never saw, reads back.
function containerAnnotations(pod: corev1.Pod, container: corev1.Container, attempt: number): Record<string, string> {
  const grace = pod.spec?.terminationGracePeriodSeconds;
  const deletionGrace = pod.metadata?.deletionGracePeriodSeconds;
  return {
    [annotations.containerHash]: hashContainer(container),
    [annotations.restartCount]: String(attempt),
    [annotations.terminationMessagePath]: container.terminationMessagePath ?? "/dev/termination-log",
    [annotations.terminationMessagePolicy]: container.terminationMessagePolicy ?? "File",
    ...(grace === undefined ? {} : { [annotations.podTerminationGracePeriod]: String(grace) }),
    ...(deletionGrace === undefined ? {} : { [annotations.podDeletionGracePeriod]: String(deletionGrace) }),
    ...(container.lifecycle?.preStop === undefined
      ? {}
      : { [annotations.preStopHandler]: JSON.stringify({ preStop: container.lifecycle.preStop }) }),
    ...((container.ports ?? []).length === 0 ? {} : { [annotations.ports]: JSON.stringify(container.ports) }),
  };
}

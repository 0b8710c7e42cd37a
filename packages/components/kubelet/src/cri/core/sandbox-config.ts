// PodSandboxConfig of a pod. Upstream: kuberuntime_sandbox.go.

import type { corev1 } from "@lenj/proto/k8s";
import { podSettings } from "../../cgroups/core/cgroup.js";
import { podContainers } from "../../pods/core/containers.js";
import { labels, podLogDirectory, podName, podNamespace, podUID } from "../../pods/core/identity.js";
import type { DNSSettings } from "../../pods/core/network/resolv-conf.js";
import { type UserRange, usersPerPod } from "../../pods/core/user-range.js";
import { type Draft, namespaceMode, protocolNumber, seccompProfileType } from "./draft.js";
import type { cri } from "./messages.js";

export interface SandboxConfigInput {
  readonly pod: corev1.Pod;
  readonly attempt: number;
  readonly dns: DNSSettings;
  /** The kernel's host name of the pod. */
  readonly hostname: string;
  /** Root of the pods' log directories: /var/log/pods. */
  readonly logRoot: string;
  /** Empty when this node manages no cgroups. */
  readonly cgroupParent: string;
  readonly pidsMax: number | undefined;
  /** Users of the pod's own; absent: the node's. */
  readonly users?: UserRange | undefined;
}

export function sandboxConfig(input: SandboxConfigInput): Draft<cri.PodSandboxConfig> {
  const { pod } = input;
  const spec = pod.spec;
  const identity = { namespace: podNamespace(pod), name: podName(pod), uid: podUID(pod) };
  const hostNetwork = spec?.hostNetwork === true;
  return {
    metadata: { ...identity, attempt: input.attempt },
    // A sandbox in the host's network has no name of its own; runtimes refuse to set one.
    hostname: hostNetwork ? "" : input.hostname,
    logDirectory: podLogDirectory(input.logRoot, identity),
    dnsConfig: input.dns,
    portMappings: portMappings(pod),
    labels: {
      ...(pod.metadata?.labels ?? {}),
      [labels.podName]: identity.name,
      [labels.podNamespace]: identity.namespace,
      [labels.podUID]: identity.uid,
    },
    annotations: { ...(pod.metadata?.annotations ?? {}) },
    linux: {
      cgroupParent: input.cgroupParent,
      securityContext: sandboxSecurity(pod, input.users),
      sysctls: Object.fromEntries((spec?.securityContext?.sysctls ?? []).map((sysctl) => [sysctl.name, sysctl.value])),
      ...sandboxResources(pod, input.pidsMax),
    },
  };
}

/** Host ports; in the host's network the containers' own ports are the host's. As upstream, those of sidecars are not forwarded. */
export function portMappings(pod: corev1.Pod): Draft<cri.PortMapping>[] {
  if (pod.spec?.hostNetwork === true) return [];
  return (pod.spec?.containers ?? []).flatMap((container) =>
    (container.ports ?? [])
      .filter((port) => (port.hostPort ?? 0) > 0)
      .map((port) => ({
        protocol: protocolNumber[port.protocol ?? "TCP"] ?? 0,
        containerPort: port.containerPort,
        hostPort: port.hostPort ?? 0,
        hostIp: port.hostIP ?? "",
      })),
  );
}

function sandboxSecurity(pod: corev1.Pod, users: UserRange | undefined): Draft<cri.LinuxSandboxSecurityContext> {
  const spec = pod.spec;
  const context = spec?.securityContext;
  const privileged = podContainers(pod).some(({ container }) => container.securityContext?.privileged === true);
  return {
    namespaceOptions: namespaceOptions(pod, users),
    privileged,
    // Not the pod's own profile, which need not allow what a pause process does.
    seccomp: privileged ? undefined : { profileType: seccompProfileType.runtimeDefault },
    ...(context?.runAsUser === undefined ? {} : { runAsUser: { value: BigInt(context.runAsUser) } }),
    ...(context?.runAsGroup === undefined ? {} : { runAsGroup: { value: BigInt(context.runAsGroup) } }),
    supplementalGroups: supplementalGroups(pod),
    selinuxOptions: context?.seLinuxOptions,
  };
}

export function namespaceOptions(pod: corev1.Pod, users?: UserRange): Draft<cri.NamespaceOption> {
  const spec = pod.spec;
  const mappings = userMappings(users);
  return {
    ...(users === undefined ? {} : { usernsOptions: { mode: namespaceMode.pod, uids: mappings, gids: mappings } }),
    network: spec?.hostNetwork === true ? namespaceMode.node : namespaceMode.pod,
    ipc: spec?.hostIPC === true ? namespaceMode.node : namespaceMode.pod,
    pid: spec?.hostPID === true ? namespaceMode.node : spec?.shareProcessNamespace === true ? namespaceMode.pod : namespaceMode.container,
  };
}

/** How the pod's users and groups are those of the node; empty: they are the same. */
export function userMappings(users: UserRange | undefined): Draft<cri.IDMapping>[] {
  return users === undefined ? [] : [{ hostId: users.firstID, containerId: 0, length: usersPerPod }];
}

/** Groups of every process of the pod: fsGroup makes volumes accessible. */
export function supplementalGroups(pod: corev1.Pod): bigint[] {
  const context = pod.spec?.securityContext;
  const groups = [...(context?.fsGroup === undefined ? [] : [context.fsGroup]), ...(context?.supplementalGroups ?? [])];
  return groups.map((group) => BigInt(group));
}

function sandboxResources(pod: corev1.Pod, pidsMax: number | undefined): Draft<Pick<cri.LinuxPodSandboxConfig, "resources">> {
  const settings = podSettings(pod, pidsMax);
  return {
    resources: {
      cpuShares: BigInt(settings.cpuShares),
      cpuQuota: BigInt(settings.cpuQuotaUs ?? 0),
      cpuPeriod: BigInt(settings.cpuPeriodUs ?? 0),
      memoryLimitInBytes: BigInt(settings.memoryLimitBytes ?? 0),
    },
  };
}

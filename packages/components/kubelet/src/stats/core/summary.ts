// /stats/summary: usage as one JSON document. Source: k8s.io/kubelet pkg/apis/stats/v1alpha1.
import { formatTime as time } from "@lenj/apimachinery";
import type { CPUUsage, FileSystemUsage, LinkUsage, MemoryUsage, NodeUsage, PodUsage } from "./usage.js";

export function summary(node: NodeUsage, pods: readonly PodUsage[]): unknown {
  return {
    node: {
      nodeName: node.name,
      systemContainers: systemContainers(node, pods),
      startTime: time(node.bootedAtMs),
      cpu: cpu(node.cpu),
      memory: memory({ rssBytes: node.memory.workingSetBytes, ...node.memory }),
      ...network(node.cpu.atMs, node.links, node.defaultLink),
      ...(node.fs !== undefined && { fs: fileSystem(node.fs) }),
      ...(node.imageFs !== undefined && { runtime: { imageFs: fileSystem(node.imageFs), containerFs: fileSystem(node.imageFs) } }),
      ...(node.processes !== undefined && {
        rlimit: { time: time(node.cpu.atMs), maxpid: node.processes.max, curproc: node.processes.count },
      }),
    },
    pods: pods.map((pod) => ({
      podRef: { name: pod.name, namespace: pod.namespace, uid: pod.uid },
      startTime: time(pod.startedAtMs),
      containers: pod.containers.map((container) => ({
        name: container.name,
        startTime: time(container.startedAtMs),
        ...(container.cpu !== undefined && { cpu: cpu(container.cpu) }),
        ...(container.memory !== undefined && { memory: memory(container.memory) }),
        ...(container.rootfs !== undefined && { rootfs: fileSystem(container.rootfs) }),
        ...(container.logs !== undefined && { logs: fileSystem(container.logs) }),
      })),
      ...(pod.cpu !== undefined && { cpu: cpu(pod.cpu) }),
      ...(pod.memory !== undefined && { memory: memory(pod.memory) }),
      ...network(pod.cpu?.atMs ?? node.cpu.atMs, pod.links, pod.links[0]?.name),
      ...(pod.processCount !== undefined && { process_stats: { process_count: pod.processCount } }),
      ...((pod.volumes ?? []).length > 0 && {
        volume: pod.volumes?.map(({ claim, isEphemeralStorage: _, ...usage }) => ({ ...fileSystem(usage), pvcRef: claim })),
      }),
      "ephemeral-storage": fileSystem(ephemeralStorage(pod, node)),
    })),
  };
}

function ephemeralStorage({ containers, volumes = [] }: PodUsage, { fs, cpu: { atMs } }: NodeUsage): FileSystemUsage {
  const parts = [
    ...containers.flatMap(({ rootfs, logs }) => [rootfs, logs]),
    ...volumes.filter(({ isEphemeralStorage }) => isEphemeralStorage),
  ];
  const sum = (field: "usedBytes" | "inodesUsed"): number => parts.reduce((total, part) => total + (part?.[field] ?? 0), 0);
  return { atMs, ...fs, usedBytes: sum("usedBytes"), inodesUsed: sum("inodesUsed") };
}

/** Clients read every figure of these without checking that it is present. */
function systemContainers({ kubelet, bootedAtMs, cpu: { atMs } }: NodeUsage, pods: readonly PodUsage[]): unknown[] {
  const sum = (of: (pod: PodUsage) => number | undefined): number => pods.reduce((total, pod) => total + (of(pod) ?? 0), 0);
  const fields = ["usageBytes", "workingSetBytes", "rssBytes", "pageFaults", "majorPageFaults"] as const;
  const all = {
    startedAtMs: bootedAtMs,
    cpu: { atMs, totalNanoSeconds: sum((pod) => pod.cpu?.totalNanoSeconds), nanoCores: sum((pod) => pod.cpu?.nanoCores) },
    memory: { atMs, ...Object.fromEntries(fields.map((field) => [field, sum((pod) => pod.memory?.[field])])) },
  };
  return Object.entries({ ...(kubelet && { kubelet }), pods: all }).map(([name, usage]) => ({
    name,
    startTime: time(usage.startedAtMs),
    cpu: cpu({ ...usage.cpu, nanoCores: usage.cpu.nanoCores ?? 0 }),
    memory: memory(usage.memory),
  }));
}

function cpu({ atMs, nanoCores, totalNanoSeconds }: CPUUsage): unknown {
  return { time: time(atMs), usageNanoCores: nanoCores, usageCoreNanoSeconds: totalNanoSeconds };
}

function memory({ atMs, ...amounts }: MemoryUsage): unknown {
  return { time: time(atMs), ...amounts };
}

function fileSystem({ atMs, ...amounts }: FileSystemUsage): object {
  return { time: time(atMs), ...amounts };
}

function network(atMs: number, links: readonly LinkUsage[], defaultLink: string | undefined): Record<string, unknown> {
  if (links.length === 0) return {};
  const interfaces = links.map(({ name, rxBytes, rxErrors, txBytes, txErrors }) => ({ name, rxBytes, rxErrors, txBytes, txErrors }));
  const chosen = interfaces.find(({ name }) => name === defaultLink) ?? interfaces[0];
  return { network: { time: time(atMs), ...chosen, interfaces } };
}

// Measures pods: the runtime's sandbox statistics, with the start times, images and limits that the kubelet knows.
import { lstat, readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type * as wire from "@lenj/proto/cri";
import type { corev1 } from "@lenj/proto/k8s";
import { milliUnits, wholeUnits } from "../../cgroups/core/amount.js";
import { podCgroup } from "../../cgroups/core/pod-resources.js";
import type { PodRuntimeState } from "../../cri/core/runtime-state.js";
import type { CRIClient } from "../../cri/drivers/cri-client.js";
import { labels, podUID } from "../../pods/core/identity.js";
import type { ContainerUsage, CPUUsage, FileSystemUsage, MemoryUsage, PodUsage } from "../core/usage.js";
import { readGroupCounters } from "./group-counters.js";

export interface PodUsagePorts {
  readonly cri: Pick<CRIClient, "listPodSandboxStats">;
  readonly pods: () => readonly corev1.Pod[];
  readonly runtimeOf: (uid: string) => PodRuntimeState | undefined;
  /** Undefined: this node manages no cgroups. */
  readonly groups: { pathOf(pod: corev1.Pod): string; containerPath(pod: corev1.Pod, id: string): string } | undefined;
}

/** Rejects if the runtime does not respond. Sandboxes without a pod on this node are omitted. */
export async function readPodUsage(ports: PodUsagePorts): Promise<PodUsage[]> {
  const measured = (await ports.cri.listPodSandboxStats()).filter(({ attributes }) => attributes?.labels[labels.podName] !== undefined);
  const pods = new Map(ports.pods().map((pod) => [podUID(pod), pod]));
  const found = await Promise.all(
    measured.map(async (sandbox) => {
      const uid = sandbox.attributes?.metadata?.uid ?? "";
      const pod = pods.get(uid);
      return pod === undefined ? [] : [await podUsage(sandbox, pod, ports)];
    }),
  );
  return found.flat();
}

async function podUsage(
  { attributes, linux }: wire.PodSandboxStats,
  pod: corev1.Pod,
  { runtimeOf, groups }: PodUsagePorts,
): Promise<PodUsage> {
  const runtime = runtimeOf(podUID(pod));
  const cgroup = groups?.pathOf(pod) ?? podCgroup(pod);
  const groupOf = (id: string): string => groups?.containerPath(pod, id) ?? `${cgroup}/${id}`;
  const link = linux?.network?.defaultInterface;
  const sandboxID = attributes?.id ?? "";
  return {
    uid: podUID(pod),
    name: attributes?.metadata?.name ?? "",
    namespace: attributes?.metadata?.namespace ?? "",
    sandboxID,
    cgroup,
    startedAtMs: runtime?.sandboxes.find(({ id }) => id === sandboxID)?.createdAtMs ?? 0,
    cpu: cpuUsage(linux?.cpu),
    memory: memoryUsage(linux?.memory),
    links:
      link === undefined
        ? []
        : [
            {
              name: link.name,
              rxBytes: numberOf(link.rxBytes) ?? 0,
              rxErrors: numberOf(link.rxErrors) ?? 0,
              txBytes: numberOf(link.txBytes) ?? 0,
              txErrors: numberOf(link.txErrors) ?? 0,
            },
          ],
    processCount: numberOf(linux?.process?.processCount),
    containers: await Promise.all((linux?.containers ?? []).map((container) => containerUsage(container, { pod, runtime, groupOf }))),
  };
}

async function containerUsage(
  { attributes, cpu, memory, writableLayer }: wire.ContainerStats,
  of: { readonly pod: corev1.Pod; readonly runtime: PodRuntimeState | undefined; readonly groupOf: (id: string) => string },
): Promise<ContainerUsage> {
  const id = attributes?.id ?? "";
  const name = attributes?.metadata?.name ?? "";
  const cgroup = of.groupOf(id);
  const record = of.runtime?.containers.find((container) => container.id === id);
  const { initContainers = [], containers = [] } = of.pod.spec ?? {};
  const limits = [...containers, ...initContainers].find((container) => container.name === name)?.resources?.limits;
  return {
    id,
    name,
    image: record?.image ?? "",
    startedAtMs: record?.startedAtMs ?? 0,
    cpu: cpuUsage(cpu),
    memory: memoryUsage(memory),
    rootfs:
      writableLayer === undefined
        ? undefined
        : {
            atMs: millis(writableLayer.timestamp),
            usedBytes: numberOf(writableLayer.usedBytes),
            inodesUsed: numberOf(writableLayer.inodesUsed),
          },
    logs: await readLogUsage(record?.logPath ?? "", millis(cpu?.timestamp ?? 0n)),
    cgroup,
    group: await readGroupCounters(cgroup),
    limits: { milliCPU: milliUnits(limits?.["cpu"]), memoryBytes: wholeUnits(limits?.["memory"]) },
  };
}

/** All logs of the container count: the rotated ones, and those of its earlier runs. */
export async function readLogUsage(path: string, atMs: number): Promise<FileSystemUsage | undefined> {
  const names = path === "" ? undefined : await readdir(dirname(path)).catch(() => undefined);
  if (names === undefined) return undefined;
  const files = await Promise.all(names.map((name) => lstat(join(dirname(path), name)).catch(() => undefined)));
  return { atMs, usedBytes: files.reduce((sum, file) => sum + (file?.blocks ?? 0) * 512, 0), inodesUsed: names.length };
}

function cpuUsage(cpu: wire.CpuUsage | undefined): CPUUsage | undefined {
  const totalNanoSeconds = numberOf(cpu?.usageCoreNanoSeconds);
  if (cpu === undefined || totalNanoSeconds === undefined) return undefined;
  return { atMs: millis(cpu.timestamp), totalNanoSeconds, nanoCores: numberOf(cpu.usageNanoCores) };
}

function memoryUsage(memory: wire.MemoryUsage | undefined): MemoryUsage | undefined {
  if (memory === undefined) return undefined;
  return {
    atMs: millis(memory.timestamp),
    availableBytes: numberOf(memory.availableBytes),
    usageBytes: numberOf(memory.usageBytes),
    workingSetBytes: numberOf(memory.workingSetBytes),
    rssBytes: numberOf(memory.rssBytes),
    pageFaults: numberOf(memory.pageFaults),
    majorPageFaults: numberOf(memory.majorPageFaults),
  };
}

function numberOf(value: { readonly value: bigint } | undefined): number | undefined {
  return value === undefined ? undefined : Number(value.value);
}

function millis(nanoseconds: bigint): number {
  return Number(nanoseconds / 1_000_000n);
}

// Measures what is left of this node's memory and disk, and what its pods use of them.
import { join } from "node:path";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { PodUse, Used } from "../../eviction/core/eviction.js";
import { podUID } from "../../pods/core/identity.js";
import type { ContainerUsage } from "../../stats/core/usage.js";
import { DirectorySizes } from "../../stats/drivers/directory-size.js";
import { readFileSystem, readProcesses } from "../../stats/drivers/node-usage.js";
import { type PodUsagePorts, readPodUsage } from "../../stats/drivers/pod-usage.js";
import type { NodeMeter } from "../node-meter.js";
import { readWorkingSet } from "./host-info.js";

export function hostMeter(
  node: { readonly rootDirectory: string; readonly memoryBytes: number; readonly clock: Clock },
  pods: PodUsagePorts,
): NodeMeter {
  const sizes = new DirectorySizes(node.clock);
  const directoryOf = (uid: string, volume: string): string =>
    join(node.rootDirectory, "pods", uid, "volumes", "kubernetes.io~empty-dir", volume);
  const volumesOf = async (pod: corev1.Pod | undefined): Promise<Map<string, number>> => {
    const onDisk = (pod?.spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && (emptyDir.medium ?? "") === "");
    const measured = onDisk.map(async ({ name }) => [name, await sizes.bytes(directoryOf(podUID(pod ?? {}), name))] as const);
    return new Map(await Promise.all(measured));
  };
  return {
    supply: async () => {
      const [workingSetBytes, fs, processes] = await Promise.all([
        readWorkingSet(node.memoryBytes),
        readFileSystem(node.rootDirectory, node.clock.wallMs()),
        readProcesses(),
      ]);
      return {
        memoryCapacityBytes: node.memoryBytes,
        memoryAvailableBytes: Math.max(node.memoryBytes - workingSetBytes, 0),
        nodefsAvailableBytes: fs?.availableBytes ?? 0,
        nodefsCapacityBytes: fs?.capacityBytes ?? 0,
        nodefsInodesFree: fs?.inodesFree ?? 0,
        nodefsInodes: fs?.inodes ?? 0,
        processes,
      };
    },
    pods: async () => {
      const known = new Map(pods.pods().map((pod) => [podUID(pod), pod]));
      const measured = await readPodUsage(pods);
      sizes.keepOnly(new Set([...known].flatMap(([uid, pod]) => (pod.spec?.volumes ?? []).map(({ name }) => directoryOf(uid, name)))));
      const uses = measured.map(async ({ uid, memory, containers, processCount }): Promise<[string, PodUse]> => {
        const used = new Map(containers.map((container) => [container.name, usedBy(container)]));
        const volumes = await volumesOf(known.get(uid));
        const storageBytes = [...[...used.values()].map((one) => one.storageBytes), ...volumes.values()].reduce((sum, own) => sum + own, 0);
        return [uid, { memoryBytes: memory?.workingSetBytes ?? 0, storageBytes, containers: used, volumes, processes: processCount }];
      });
      return new Map(await Promise.all(uses));
    },
  };
}

function usedBy({ memory, rootfs, logs }: ContainerUsage): Used {
  return { memoryBytes: memory?.workingSetBytes ?? 0, storageBytes: (rootfs?.usedBytes ?? 0) + (logs?.usedBytes ?? 0) };
}

// Measures what is left of this node's memory and disk, and what its pods use of them.
import type { Clock } from "@lenj/base";
import type { PodUse, Used } from "../../eviction/core/eviction.js";
import { podUID } from "../../pods/core/identity.js";
import type { ContainerUsage } from "../../stats/core/usage.js";
import { readFileSystem, readProcesses } from "../../stats/drivers/node-usage.js";
import { type PodUsagePorts, readPodUsage } from "../../stats/drivers/pod-usage.js";
import type { MeasureVolumes } from "../../stats/drivers/volume-usage.js";
import type { NodeMeter } from "../node-meter.js";
import { readWorkingSet } from "./host-info.js";

export function hostMeter(
  node: { readonly rootDirectory: string; readonly memoryBytes: number; readonly clock: Clock },
  pods: PodUsagePorts,
  ephemeralVolumes: MeasureVolumes,
): NodeMeter {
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
      const uses = measured.map(async ({ uid, memory, containers, processCount }): Promise<[string, PodUse]> => {
        const used = new Map(containers.map((container) => [container.name, usedBy(container)]));
        const volumes = new Map((await ephemeralVolumes(known.get(uid) ?? {})).map(({ name, usedBytes = 0 }) => [name, usedBytes]));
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

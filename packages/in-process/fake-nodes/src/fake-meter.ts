// Resource usage of a fake node's pods, taken from their behaviour and capped by the node's capacity.
import type { NodeFacts, NodeMeter, PodUse, Used } from "@lenj/kubelet";
import type { MemoryRuntime } from "./memory-runtime.js";

export function fakeMeter(runtime: MemoryRuntime, facts: Pick<NodeFacts, "memoryBytes" | "storageBytes">): NodeMeter {
  const pods = (): Map<string, PodUse> =>
    new Map(
      runtime.all().map(({ uid }) => {
        const containers = new Map(
          [...runtime.usage(uid)].map(([name, { memoryBytes = 0, storageBytes = 0 }]) => [name, { memoryBytes, storageBytes }]),
        );
        return [uid, { ...sum([...containers.values()]), containers, volumes: new Map<string, number>() }];
      }),
    );
  return {
    supply: () => {
      const used = sum([...pods().values()]);
      return Promise.resolve({
        memoryCapacityBytes: facts.memoryBytes,
        memoryAvailableBytes: Math.max(facts.memoryBytes - used.memoryBytes, 0),
        nodefsAvailableBytes: Math.max(facts.storageBytes - used.storageBytes - runtime.imageBytes, 0),
        nodefsCapacityBytes: facts.storageBytes,
        nodefsInodesFree: 0,
        nodefsInodes: 0,
      });
    },
    pods: () => Promise.resolve(pods()),
  };
}

function sum(uses: readonly Used[]): Used {
  return uses.reduce(
    (total, { memoryBytes, storageBytes }) => ({
      memoryBytes: total.memoryBytes + memoryBytes,
      storageBytes: total.storageBytes + storageBytes,
    }),
    { memoryBytes: 0, storageBytes: 0 },
  );
}

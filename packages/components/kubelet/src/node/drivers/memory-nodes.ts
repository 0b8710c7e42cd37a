// The host's NUMA nodes, and the memory manager's checkpoint file.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { readStateFile, writeDurably } from "@lenj/base/durable";
import type { MemoryState, MemoryStore } from "../../memory-manager/memory-manager.js";

const directory = "/sys/devices/system/node";

/** `memoryBytes`: of the host, or of the part of it that this node may use. */
export function readMemoryNodes(memoryBytes: number): { id: number; totalBytes: number }[] {
  const ids = (existsSync(directory) ? readdirSync(directory) : []).flatMap((name) =>
    /^node\d+$/.test(name) ? [Number(name.slice(4))] : [],
  );
  const nodes = ids
    .sort((left, right) => left - right)
    .map((id) => {
      const text = readFileSync(`${directory}/node${id}/meminfo`, "utf8");
      return { id, totalBytes: Number(/MemTotal:\s+(\d+)/.exec(text)?.[1] ?? 0) * 1024 };
    })
    .filter(({ totalBytes }) => totalBytes > 0);
  // A kernel without NUMA has one node without saying so.
  return nodes.length > 1 ? nodes : [{ id: nodes[0]?.id ?? 0, totalBytes: memoryBytes }];
}

/** Named as upstream's, whose form it has but for the checksum. */
export function openMemoryStore(rootDirectory: string): MemoryStore {
  const file = `${rootDirectory}/memory_manager_state`;
  return {
    name: file,
    read: () => readStateFile<MemoryState>(file, "Drain the node, delete the file and restart the kubelet."),
    write: ({ machineState, entries }) => writeDurably(file, JSON.stringify({ policyName: "Static", machineState, entries, checksum: 0 })),
  };
}

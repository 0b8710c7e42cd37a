// The host's CPU topology, and the CPU manager's checkpoint file.
import { existsSync, readFileSync } from "node:fs";
import { readStateFile, writeDurably } from "@lenj/base/durable";
import { type LogicalCPU, parseCPUSet } from "../../cpu-manager/core/cpu-set.js";
import type { CPUAssignments } from "../../cpu-manager/core/exclusive-cpus.js";
import type { CPUStore } from "../../cpu-manager/cpu-manager.js";

const directory = "/sys/devices/system/cpu";

export function readCPUs(): LogicalCPU[] {
  return parseCPUSet(readFileSync(`${directory}/online`, "utf8")).map((id) => {
    const read = (name: string, otherwise: number): number => {
      const file = `${directory}/cpu${id}/topology/${name}`;
      return existsSync(file) ? Number(readFileSync(file, "utf8")) : otherwise;
    };
    return { id, core: read("core_id", id), socket: read("physical_package_id", 0) };
  });
}

/** Named as upstream's, whose form it has but for the checksum. */
export function openCPUStore(rootDirectory: string): CPUStore {
  const file = `${rootDirectory}/cpu_manager_state`;
  return {
    read: () => readStateFile<{ entries: CPUAssignments }>(file, "Drain the node, delete the file and restart the kubelet.")?.entries ?? {},
    write: (entries) => writeDurably(file, JSON.stringify({ policyName: "static", entries })),
  };
}

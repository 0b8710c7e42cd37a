// The host properties that the node reports, and the DNS servers that its pods may use.

import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import type { KubeletConfig } from "../../config/config.js";
import { amountOf } from "../../eviction/core/thresholds.js";
import { type DNSSettings, parseResolvConf } from "../../pods/core/network/resolv-conf.js";
import type { NodeFacts } from "../core/node-status.js";
import { readCapacity, readStorageBytes, readSystemInfo } from "./host-info.js";

export async function readNodeFacts(config: KubeletConfig): Promise<Omit<NodeFacts, "containerRuntimeVersion" | "kubeletVersion">> {
  const capacity = await readCapacity();
  const storageBytes = await readStorageBytes(config.rootDirectory);
  const { reserved, eviction } = config;
  return {
    hostname: config.nodeName,
    addresses: config.nodeIPs,
    ...capacity,
    storageBytes,
    maxPods: config.maxPods,
    // What eviction keeps free is not offered to the scheduler either.
    reserved: {
      milliCPU: reserved.milliCPU,
      memoryBytes: reserved.memoryBytes + amountOf(eviction.memory, capacity.memoryBytes),
      storageBytes: reserved.storageBytes + amountOf(eviction["ephemeral-storage"], storageBytes),
    },
    system: await readSystemInfo(),
    port: config.port,
  };
}

/** Throws Error if the user has named a file that cannot be read. A node need not have the default one, and "" means none. */
export function checkResolvConf(path: string): void {
  try {
    if (path !== "" && path !== "/etc/resolv.conf") readFileSync(path);
  } catch (cause) {
    throw new Error(`Cannot read ${path}, which --resolv-conf or resolvConf names: ${(cause as Error).message}`, { cause });
  }
}

/** Read for each pod: the file changes with the node's network. */
export function readNodeDNS(path: string): DNSSettings | undefined {
  if (path === "") return undefined;
  return attempt(() => parseResolvConf(readFileSync(path, "utf8"))) ?? { servers: [], searches: [], options: [] };
}

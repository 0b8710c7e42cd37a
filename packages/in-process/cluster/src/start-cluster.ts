import { assembleCluster } from "./assembly.js";
import type { Cluster } from "./cluster.js";
import type { ClusterOptions } from "./options.js";

/** Starts a cluster. Resolves when the default namespaces and service accounts exist and all nodes are Ready. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return (await assembleCluster(options)).cluster;
}

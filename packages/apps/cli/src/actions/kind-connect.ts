// `lenj kind connect`.
import { connectClusters } from "@lenj/lab/backends";
import { type Log, listClusters, openCluster } from "../kind/drivers/clusters.js";

/** No names: all clusters. */
export async function connect(given: readonly string[], log: Log): Promise<void> {
  const names = [...new Set(given.length === 0 ? listClusters() : given)];
  for (const name of names) await openCluster(name, `unknown cluster "${name}"`, log);
  if (names.length < 2) throw new Error(`Cannot connect fewer than two clusters. The clusters are: ${listClusters().join(", ") || "none"}`);
  await connectClusters(names);
  log(`Pods and Services are routed between the clusters ${names.join(", ")}`);
}

// In a supervisor: health checks of the nodes, for as long as somebody routes to the cluster's Services through them.
import { setTimeout } from "node:timers/promises";
import { equalJSON } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabSupervisor } from "../../backends/supervision/drivers/lab-supervisor.js";
import { readPage } from "../../status/drivers/read-page.js";
import type { PodRoutes } from "../../topology/spec.js";
import { chooseNode, planHealthChecks, reachableNodesOf } from "../entrances.js";

const periodMs = 1_000;

/** Reports the present routes, and then each change, until the signal. */
export type WatchEntrances = (report: (routes: PodRoutes) => void, signal: AbortSignal) => Promise<void>;

export function entrancesOf(lab: Pick<LabSupervisor, "config" | "hosts">, services: () => readonly corev1.Service[]): WatchEntrances {
  const check = async (last: PodRoutes | undefined): Promise<PodRoutes> => {
    const nodes = reachableNodesOf(lab.config, lab.hosts);
    const routes = [...planHealthChecks(lab.config, services())].map(async ([port, destinations]) => {
      const passes = async (node: string): Promise<boolean> => (await readPage(`http://${node}:${port}/healthz`)) !== undefined;
      const node = await chooseNode(nodes, last?.get(destinations[0] ?? ""), passes);
      return node === undefined ? [] : destinations.map((destination) => [destination, node] as const);
    });
    return new Map((await Promise.all(routes)).flat());
  };
  return async (report, signal) => {
    let last: PodRoutes | undefined;
    do {
      const routes = await check(last);
      if (!signal.aborted && (last === undefined || !equalJSON([...routes], [...last]))) report(routes);
      last = routes;
    } while (await setTimeout(periodMs, true, { signal }).catch(() => false));
  };
}

// The routes of the lab's bridge to pods, by which the control plane, the ingress proxy and experiments reach them.
import { KeyedLock } from "@lenj/base";
import { run } from "../../../../host/drivers/run.js";
import { inFamilyOf } from "../address-lines.js";

/** A node's IPv4 address, by destination: a range, or the address of one pod. */
export type PodRoutes = ReadonlyMap<string, string>;

export class PodRouteTable {
  #routes: PodRoutes = new Map();
  readonly #lock = new KeyedLock();

  get current(): PodRoutes {
    return this.#routes;
  }

  update(plan: (routes: PodRoutes) => PodRoutes): Promise<void> {
    return this.#lock.run("", async () => {
      const routes = plan(this.#routes);
      const lines = formatRouteChanges(this.#routes, routes);
      if (lines.length === 0) return;
      await run("ip", ["-batch", "-"], { input: lines.join("\n") });
      this.#routes = routes;
    });
  }
}

/** For `ip -batch`. A route is replaced before it is deleted, so that a batch which failed half-way can run again. */
export function formatRouteChanges(before: PodRoutes, after: PodRoutes): string[] {
  const formatRoute = ([destination, node]: readonly [string, string]): string => `${destination} via ${inFamilyOf(destination, node)}`;
  const gone = [...before].filter(([destination]) => !after.has(destination)).map(formatRoute);
  const changed = [...after].filter(([destination, node]) => before.get(destination) !== node).map(formatRoute);
  return [...[...gone, ...changed].map((route) => `route replace ${route}`), ...gone.map((route) => `route del ${route}`)];
}

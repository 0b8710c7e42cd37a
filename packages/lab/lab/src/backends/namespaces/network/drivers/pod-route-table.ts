// Routes to pods through their nodes. By those of the lab's bridge, the control plane, the ingress proxy and experiments reach them.

import { KeyedLock } from "@lenj/base";
import { run } from "../../../../host/drivers/run.js";
import type { PodRoutes } from "../../../../topology/spec.js";
import { inFamilyOf } from "../address-lines.js";

export interface PodRouteOptions {
  /** Runs `ip -batch` in the namespace of the routes. Default: in the bridge's. */
  readonly runLines?: (lines: readonly string[]) => Promise<unknown>;
  /** The address from which the namespace itself sends. */
  readonly source?: string;
  readonly onChanged?: () => void;
}

export const runLinesIn =
  (namespace?: string) =>
  (lines: readonly string[]): Promise<unknown> =>
    run("ip", [...(namespace === undefined ? [] : ["-n", namespace]), "-batch", "-"], { input: lines.join("\n") });

export class PodRouteTable {
  #routes: PodRoutes = new Map();
  readonly #lock = new KeyedLock();

  constructor(private readonly options: PodRouteOptions = {}) {}

  get current(): PodRoutes {
    return this.#routes;
  }

  update(plan: (routes: PodRoutes) => PodRoutes): Promise<void> {
    const { runLines = runLinesIn(), source, onChanged } = this.options;
    const format = ([destination, node]: readonly [string, string]): string =>
      `${destination} via ${inFamilyOf(destination, node)}${source === undefined ? "" : ` src ${source}`}`;
    return this.#lock.run("", async () => {
      const [before, after] = [this.#routes, plan(this.#routes)];
      const gone = [...before].filter(([destination]) => !after.has(destination)).map(format);
      const changed = [...after].filter(([destination, node]) => before.get(destination) !== node).map(format);
      // A route is replaced before it is deleted, so that a batch which failed half-way can run again.
      const lines = [...[...gone, ...changed].map((route) => `route replace ${route}`), ...gone.map((route) => `route del ${route}`)];
      if (lines.length === 0) return;
      await runLines(lines);
      this.#routes = after;
      onChanged?.();
    });
  }
}

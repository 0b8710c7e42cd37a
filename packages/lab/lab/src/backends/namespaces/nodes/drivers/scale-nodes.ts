// More or fewer nodes for a lab that runs. Those that go are emptied first, as `kubectl drain` does.

import { type Clock, delay, ignoring, plural } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabStatus } from "../../../../api/control.js";
import type { LabOperations } from "../../../../api/lab-client.js";
import { updateLab } from "../../../../state/drivers/lab-state.js";
import { ensureCredentials } from "../../../../state/drivers/pki.js";
import { isReady } from "../../../../status/problems.js";
import { StartWatch } from "../../../../status/start-problems.js";
import { nodeAddress, ordinals } from "../../../../topology/addresses.js";
import { nodeName, nodesMax } from "../../../../topology/nodes.js";
import { findRangeProblem, rangesOf } from "../../../../topology/ranges.js";
import { markNodes } from "../../../drivers/mark-nodes.js";
import type { LabSupervisor } from "../../../supervision/drivers/lab-supervisor.js";
import { drainNodes } from "./drain-nodes.js";
import { checkMountSource } from "./node-mounts.js";

const readyPollMs = 500;

export interface ScaleOptions {
  readonly supervisor: LabSupervisor;
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly status: () => Promise<LabStatus>;
}

/** One change at a time: another is refused, unless the caller of the first has gone. */
export function scaleOperation(options: ScaleOptions): LabOperations["scale"] {
  let current: { readonly count: number; readonly signal: AbortSignal; readonly done: Promise<unknown> } | undefined;
  return async (count, { signal = new AbortController().signal } = {}) => {
    while (current?.signal.aborted === true) await current.done;
    if (current !== undefined)
      throw new Error(`The lab is being scaled to ${plural(current.count, "node")}. Wait for that, or interrupt it.`);
    const work = scaleNodes(options, count, signal).finally(() => {
      current = undefined;
    });
    current = { count, signal, done: work.catch(() => {}) };
    return { subject: "lab", text: await work };
  };
}

/** Resolves when the lab has `count` nodes, all Ready. Throws Error when a pod cannot leave; all nodes stay then. */
async function scaleNodes({ supervisor, client, clock, status }: ScaleOptions, count: number, signal: AbortSignal): Promise<string> {
  const { config, paths } = supervisor;
  if (!Number.isInteger(count) || count < 1 || count > nodesMax)
    throw new Error(`Cannot have ${count} nodes: must be from 1 to ${nodesMax}`);
  if (count < (config.kind?.controlPlanes ?? 1))
    throw new Error(`Cannot have ${plural(count, "node")}: the cluster has ${config.kind?.controlPlanes} control plane nodes`);
  const nameOf = (ordinal: number): string => nodeName(ordinal, config);
  const next = { ...config, nodes: count };
  if (rangesOf(next).pods[0] !== rangesOf(config).pods[0] || findRangeProblem(next) !== undefined)
    throw new Error(`Cannot have ${count} nodes while the lab runs: its pods need more addresses`);
  const changed = ordinals(Math.max(count, config.nodes)).slice(Math.min(count, config.nodes));
  if (count < config.nodes) {
    // No kubelet would confirm an eviction. The pod garbage collector removes the pods of a deleted Node.
    const running = changed.map(nameOf).filter((name) => supervisor.isPoweredOn(name));
    await drainNodes(running.reverse(), { client, clock, report: (event) => supervisor.events.add(event), signal });
    await supervisor.setNodes({ nodes: count });
    updateLab(paths, { nodes: count });
    for (const n of changed) await client.delete(resources.nodes, { name: nameOf(n) }).catch(ignoring(isNotFound));
  } else {
    for (const mount of config.mounts ?? []) checkMountSource(mount);
    await ensureCredentials(next, paths, clock.wallMs());
    updateLab(paths, { nodes: count });
    await supervisor.setNodes({ nodes: count });
    await untilReady(status, clock, changed.map(nameOf), signal);
    await markNodes(client, next, signal);
    for (const n of changed) {
      const { spec } = await client.get<corev1.Node>(resources.nodes, { name: nameOf(n) });
      await supervisor.routePods(spec?.podCIDRs ?? [], nodeAddress(n, config));
    }
  }
  return `has ${plural(count, "node")}`;
}

/** Waits as `lenj up` does, but for these nodes only. */
async function untilReady(read: ScaleOptions["status"], clock: Clock, names: readonly string[], signal: AbortSignal): Promise<void> {
  const watch = new StartWatch();
  const isOwn = (name: string): boolean => names.includes(name.split("/")[0] ?? "");
  while (names.length > 0) {
    const { processes, nodes, conditions = [], ...rest } = await read();
    const status: LabStatus = {
      ...rest,
      processes: processes.filter(({ name }) => isOwn(name)),
      nodes: nodes.filter(({ name }) => isOwn(name)),
      conditions: conditions.filter(({ subject }) => isOwn(subject)),
    };
    if (isReady(status)) return;
    const reason = watch.onStatus(status, clock.monotonicMs());
    if (reason !== undefined) throw new Error(`The new nodes have started, but are not ready: ${reason}`);
    await delay(clock, readyPollMs, signal);
  }
}

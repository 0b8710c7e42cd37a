// The `lenj-fake-nodes` process: runs a fixed number of identical fake nodes.
import { delay, ignoring, TaskGroup } from "@lenj/base";
import { type ApiClient, isNotFound, resources } from "@lenj/client";
import { type ComponentContext, type RunningComponent, serveHealth } from "@lenj/component-base";
import type { corev1 } from "@lenj/proto/k8s";
import type { FakeNode } from "../fake-node.js";
import { fakeNodeLabels, fakeNodeSelector } from "../labels.js";
import type { FakeNodesOptions } from "../options.js";
import { refuseAllButExamples } from "../shipped-examples.js";
import { FakeNodeFleet } from "./fleet.js";

/** Marks the nodes that the node autoscaler manages. */
const groupLabel = "lenj.dev/node-group";
const defaultCapacity = { cpu: "4", memory: "8Gi", pods: "110" };
/** Between the starts of two nodes: neither they nor their leases then come all at once. */
const spreadMs = 8;
/** So many may be about to register: an api-server that is slow is not made slower. */
const joiningMax = 20;

/** Released names: scripts and the pods of stored labs refer to them. */
const namePrefix = "pretend-";
const nodeName = (ordinal: number): string => `${namePrefix}${ordinal}`;

export async function startFakeNodes(options: FakeNodesOptions, context: ComponentContext): Promise<RunningComponent> {
  const { clock, logger } = context;
  const fleet = await FakeNodeFleet.open(options, context);
  const capacity = { ...defaultCapacity, ...options.nodeCapacity };
  const settings = { labels: fakeNodeLabels, capacity, ...(options.onlyExamples && { refuse: refuseAllButExamples }) };
  const nodes = Array.from({ length: options.nodes }, (_, position) =>
    fleet.add({ name: options.hostnameOverride || nodeName(position + 1), ...settings }, options.nodeIp || undefined),
  );
  const health = await serveHealth({
    address: options.healthzBindAddress,
    port: options.healthzPort,
    health: context.health,
    metrics: context.metrics,
  });
  const tasks = new TaskGroup();
  tasks.run("starting", async (signal) => {
    await fleet.watch.whenSynced(signal);
    if (options.removeOthers) await removeOthers(fleet.client, new Set(fleet.nodes.keys()), signal).catch(() => undefined);
    let joining: FakeNode[] = [];
    for (const node of nodes) {
      await node.start();
      joining.push(node);
      do {
        await delay(clock, spreadMs, signal);
        joining = joining.filter(({ isRegistered }) => !isRegistered);
      } while (joining.length >= joiningMax);
    }
    logger.info("All fake nodes started", { nodes: nodes.length });
  });
  return {
    failed: Promise.race([tasks.failed, ...nodes.map((node) => node.failed)]),
    close: async () => {
      await tasks.close();
      await health.close();
      await fleet.close();
    },
  };
}

/** Those that an earlier start had more of. */
async function removeOthers(client: ApiClient, names: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
  const labelSelector = `${fakeNodeSelector},!${groupLabel}`;
  const { items } = await client.list<corev1.Node>(resources.nodes, { labelSelector, signal });
  for (const { metadata } of items) {
    const name = metadata?.name ?? "";
    if (names.has(name) || !name.startsWith(namePrefix)) continue;
    await client.delete(resources.nodes, { name }, { signal }).catch(ignoring(isNotFound));
  }
}

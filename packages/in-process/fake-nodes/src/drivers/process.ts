// The `lenj-fake-nodes` process: runs a fixed number of identical fake nodes.
import { delay, TaskGroup } from "@lenj/base";
import { type ComponentContext, type RunningComponent, serveHealth } from "@lenj/component-base";
import type { FakeNode } from "../fake-node.js";
import { fakeNodeLabels } from "../labels.js";
import type { FakeNodesOptions } from "../options.js";
import { refuseAllButExamples } from "../shipped-examples.js";
import { FakeNodeFleet } from "./fleet.js";

const defaultCapacity = { cpu: "4", memory: "8Gi", pods: "110" };
/** Between the starts of two nodes: neither they nor their leases then come all at once. */
const spreadMs = 8;
/** So many may be about to register: an api-server that is slow is not made slower. */
const joiningMax = 20;

export async function startFakeNodes(options: FakeNodesOptions, context: ComponentContext): Promise<RunningComponent> {
  const { clock, logger } = context;
  const fleet = await FakeNodeFleet.open(options, context);
  const capacity = { ...defaultCapacity, ...options.nodeCapacity };
  const settings = { labels: fakeNodeLabels, capacity, ...(options.onlyExamples && { refuse: refuseAllButExamples }) };
  const nodes = Array.from({ length: options.nodes }, (_, position) =>
    fleet.add({ name: options.hostnameOverride || `${options.namePrefix}${position + 1}`, ...settings }, options.nodeIp || undefined),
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

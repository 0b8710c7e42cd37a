// lenj-node-autoscaler: groups of nodes that grow when pods cannot be placed, and shrink when nobody needs their nodes.
import { runComponent, serveHealth } from "@lenj/component-base";
import { FakeNodeFleet } from "@lenj/fake-nodes/fleet";
import { Autoscaler, type NodeProvider } from "./autoscaler.js";
import { labelsOf } from "./core/node-group.js";
import { autoscalerFlags, groupsOf, validateAutoscalerFlags } from "./options.js";

void runComponent({
  name: "lenj-node-autoscaler",
  description: "Adds fake nodes or a lab's real nodes when pods are unschedulable, and removes unneeded nodes.",
  flags: autoscalerFlags,
  emulates: true,
  validate: validateAutoscalerFlags,
  start: async (options, context) => {
    const { clock, random, logger, health, metrics } = context;
    const fleet = await FakeNodeFleet.open(options, context);
    const healthServer = await serveHealth({ address: options.healthzBindAddress, port: options.healthzPort, health, metrics });
    const closing = new AbortController();
    const lab =
      options.supervisorSocket === ""
        ? undefined
        : (await import("./drivers/lab-nodes.js")).createLabNodes(options.supervisorSocket, closing.signal);
    const fakeNodes = new Set<string>();
    const provider: NodeProvider = {
      add: async (name, group) => {
        if (group.isReal === true) return lab?.add(name, group);
        fakeNodes.add(name);
        await fleet.add({ name, capacity: group.capacity, labels: labelsOf(group), taints: group.taints }).start();
      },
      remove: async (name) => (fakeNodes.delete(name) ? fleet.remove(name) : lab?.remove(name)),
      ...(lab !== undefined && { list: lab.list }),
    };
    const autoscaler = new Autoscaler({
      client: fleet.client,
      clock,
      random,
      logger,
      groups: groupsOf(options),
      unneededMs: options.scaleDownUnneededTime,
      provider,
    });
    autoscaler.start();
    return {
      failed: autoscaler.failed,
      close: async () => {
        // A request to the supervisor may be under way.
        const closed = autoscaler.close();
        closing.abort();
        await closed;
        await healthServer.close();
        await fleet.close();
      },
    };
  },
});

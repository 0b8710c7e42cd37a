// The real nodes of groups, made and ended as the node autoscaler asks. It has emptied a node before it asks for its end.
//
// Owns:  `groupNodes` of the lab's configuration, and the routes to these nodes' pods.
// G1. A node is in lab.json for as long as it runs: the next start has it again, with its pods.
// G2. One change at a time, and none before the lab is ready: a start waits for the nodes that it began with.

import { type Clock, delay } from "@lenj/base";
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { updateLab } from "../../../../state/drivers/lab-state.js";
import { issueNodeCredentials } from "../../../../state/drivers/pki.js";
import { clusterAddress } from "../../../../topology/addresses.js";
import type { GroupNode } from "../../../../topology/config.js";
import { planGroupNode, realGroupsOf } from "../../../../topology/group-nodes.js";
import type { Supervisor } from "../../drivers/supervisor.js";

const pollMs = 500;

export interface GroupNodesOptions {
  readonly supervisor: Supervisor;
  readonly client: ApiClient;
  readonly clock: Clock;
  /** The supervisor's end. */
  readonly signal: AbortSignal;
}

export class GroupNodes {
  #onReady: () => void = () => {};
  /** G2. */
  #changing: Promise<unknown> = new Promise<void>((resolve) => {
    this.#onReady = resolve;
  });

  constructor(readonly options: GroupNodesOptions) {}

  list(): readonly GroupNode[] {
    return this.options.supervisor.config.groupNodes ?? [];
  }

  /** Once the lab is ready. */
  start(): void {
    this.#onReady();
  }

  /** Resolves when the node is powered on; one that is there goes on. */
  add(name: string, group: string): Promise<void> {
    const { supervisor, clock, signal } = this.options;
    return this.#inTurn(async () => {
      const { config, paths, events } = supervisor;
      const others = this.list();
      if (others.some((node) => node.name === name)) return;
      if (supervisor.hosts.some((host) => host.name === name)) throw new Error(`The lab has another host of the name ${name}`);
      const node = planGroupNode(others, realGroupsOf(config.nodeGroups), { name, group });
      await issueNodeCredentials(paths, node, clock.wallMs(), clusterAddress(config));
      updateLab(paths, { groupNodes: [...others, node] });
      try {
        await supervisor.setNodes({ groupNodes: [...others, node] });
      } catch (error) {
        await this.#keepOnly(others);
        throw error;
      }
      events.add({ code: "node-added", subject: name, text: `added to node group ${group}` });
      this.#routePods(node).catch((error: Error) => {
        if (!signal.aborted) events.add({ code: "warning", subject: name, text: `has no route to its pods: ${error.message}` });
      });
    });
  }

  remove(name: string): Promise<void> {
    return this.#inTurn(async () => {
      const node = this.list().find((one) => one.name === name);
      if (node === undefined) return;
      const { hardships, events } = this.options.supervisor;
      await this.#keepOnly(this.list().filter((other) => other !== node));
      hardships.onPoweredOff(name);
      events.add({ code: "node-removed", subject: name, text: `removed from node group ${node.group}` });
    });
  }

  async #keepOnly(groupNodes: readonly GroupNode[]): Promise<void> {
    const { supervisor } = this.options;
    await supervisor.setNodes({ groupNodes });
    updateLab(supervisor.paths, { groupNodes });
  }

  /** As soon as the cluster has given the node its ranges, unless it is gone before. */
  async #routePods(node: GroupNode): Promise<void> {
    const { supervisor, client, clock, signal } = this.options;
    while (this.list().includes(node)) {
      const found = await client.get<corev1.Node>(resources.nodes, { name: node.name }, { signal }).catch(() => undefined);
      if (found?.spec?.podCIDRs !== undefined) return supervisor.routePods(found.spec.podCIDRs, node.address);
      await delay(clock, pollMs, signal);
    }
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#changing.then(() => {
      this.options.signal.throwIfAborted();
      return change();
    });
    this.#changing = done.catch(() => {}); // Whoever asked for the change hears of its failure.
    return done;
  }
}

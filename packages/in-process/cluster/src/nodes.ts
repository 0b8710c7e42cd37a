// The fake nodes of a cluster, each on a host of its own, and the autoscaler that adds and removes them.
//
// Owns:  the nodes, their shared watch and the autoscaler; close() ends them.
import { NodeWatch, type PodBehaviour } from "@lenj/fake-nodes";
import { Autoscaler, labelsOf, type NodeGroup } from "@lenj/node-autoscaler";
import type { corev1 } from "@lenj/proto/k8s";
import type { FaultyControlPlane, ProcessPorts } from "./control-plane.js";
import { NumberedNode } from "./fake-node.js";
import { Host } from "./faults/host.js";
import { relayedView } from "./faults/node-view.js";

export interface NodeSettings {
  /** Default: "node-1", "node-2", and so on. */
  readonly name?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** Default: 4 CPUs, 8 GiB, 110 pods. If it is given, it must have both `cpu` and `memory`: the node has none of what is left out. */
  readonly capacity?: Readonly<Record<string, string>>;
  readonly taints?: readonly corev1.Taint[];
}

const defaultCapacity = { cpu: "4", memory: "8Gi", pods: "110" } as const;
/** The default of `lenj up`. */
const unneededMs = 60_000;

export class Nodes {
  readonly hosts: (Host & { readonly node: NumberedNode })[] = [];
  readonly #watch: NodeWatch;
  #autoscaler: Autoscaler | undefined;
  #number = 0;

  constructor(
    readonly plane: FaultyControlPlane,
    readonly ports: ProcessPorts,
    readonly behaviourOf: (pod: corev1.Pod) => PodBehaviour,
  ) {
    this.#watch = new NodeWatch({ ...ports, client: plane.clientOf("system:nodes") });
  }

  /** The caller starts the node. */
  add({ name = `node-${this.#number + 1}`, labels = {}, capacity = defaultCapacity, taints = [] }: NodeSettings): NumberedNode {
    const host = new Host(name, this.ports.clock);
    const node = new NumberedNode(
      { name, number: ++this.#number, labels, capacity, taints, behaviourOf: this.behaviourOf },
      {
        ...this.ports,
        clock: host.clock,
        client: this.plane.clientOf(`system:node:${name}`, host),
        view: relayedView(this.#watch.viewOf(name), this.plane.network.relayTo(host)),
        generatedSecrets: this.#watch.generatedSecrets,
      },
    );
    this.hosts.push(Object.assign(host, { node }));
    return node;
  }

  startAutoscaler(groups: readonly NodeGroup[]): void {
    this.#autoscaler = new Autoscaler({
      ...this.ports,
      client: this.plane.clientOf("cluster-autoscaler"),
      groups,
      unneededMs,
      provider: {
        add: (name, group) => this.add({ name, capacity: group.capacity, labels: labelsOf(group), taints: group.taints }).start(),
        remove: (name) => this.#remove(name),
      },
    });
    this.#autoscaler.start();
  }

  async close(): Promise<void> {
    await this.#autoscaler?.close();
    await Promise.all(this.hosts.map(({ node }) => node.close()));
    await this.#watch.close();
  }

  async #remove(name: string): Promise<void> {
    const host = this.hosts.find((one) => one.name === name);
    if (host === undefined) return;
    this.hosts.splice(this.hosts.indexOf(host), 1);
    host.process.resume();
    await host.node.close();
    this.plane.network.remove(host);
  }
}

// Many fake nodes in one process. They share one connection and one watch per resource; each impersonates its own node identity.
//
// Owns:  the nodes, their server, the connection.

import type { Clock, Logger, Random } from "@lenj/base";
import { componentAgent } from "@lenj/base";
import { type ApiClient, createActingClients, loadKubeconfig } from "@lenj/client";
import { readTLSFiles } from "@lenj/component-base";
import { AddressRange } from "../address-range.js";
import { FakeNode, type FakeNodeOptions } from "../fake-node.js";
import { NodeWatch } from "../node-watch.js";
import { serveFakeNodes } from "./server.js";

/** As a kubelet's: a lab takes a node for dead that is silent for 16 s. */
const leaseSeconds = 40;

export interface FleetOptions {
  readonly kubeconfig: string;
  readonly nodeAddressRange: string;
  /** Set if the fleet is one node with this address. It then gets every request. */
  readonly nodeIp?: string;
  readonly port: number;
  readonly tlsCertFile: string;
  readonly tlsPrivateKeyFile: string;
  readonly clientCaFile: string;
  readonly skipFolderAttach?: boolean;
}

export interface FleetPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class FakeNodeFleet {
  readonly nodes = new Map<string, FakeNode>();
  readonly #addresses: AddressRange;
  #server: { close(): Promise<void> } | undefined;

  private constructor(
    readonly options: FleetOptions,
    readonly ports: FleetPorts,
    /** Its own, under the name in its certificate. */
    readonly client: ApiClient,
    readonly clientOf: (user: { readonly name: string; readonly group: string }) => ApiClient,
    readonly watch: NodeWatch,
  ) {
    this.#addresses = new AddressRange(options.nodeAddressRange);
  }

  /** Rejects when its port cannot be had. */
  static async open(options: FleetOptions, ports: FleetPorts): Promise<FakeNodeFleet> {
    const config = { ...(await loadKubeconfig(options.kubeconfig)), userAgent: componentAgent("kubelet") };
    const { own, clientOf } = await createActingClients(config, { clock: ports.clock });
    const fleet = new FakeNodeFleet(options, ports, own, clientOf, new NodeWatch({ client: own, ...ports }));
    const tls = readTLSFiles({ certFile: options.tlsCertFile, keyFile: options.tlsPrivateKeyFile, caFile: options.clientCaFile });
    fleet.#server = await serveFakeNodes({ address: "0.0.0.0", port: options.port }, tls, (address) =>
      [...fleet.nodes.values()].find((node) => options.nodeIp || node.options.addresses[0] === address),
    );
    return fleet;
  }

  /** A node that is not started yet. Throws when no address is left. */
  add(options: Omit<FakeNodeOptions, "addresses" | "port">, address: string | undefined = this.#addresses.take()): FakeNode {
    if (address === undefined)
      throw new Error(`--node-address-range ${this.options.nodeAddressRange} has addresses for only ${this.nodes.size} nodes`);
    const client = this.clientOf({ name: `system:node:${options.name}`, group: "system:nodes" });
    const { watch } = this;
    const cluster = { view: watch.viewOf(options.name), generatedSecrets: watch.generatedSecrets, hasRealNodes: () => watch.hasRealNodes };
    const { port, skipFolderAttach: skipsFolderAttach = false } = this.options;
    const ports = { ...this.ports, client, ...cluster };
    const node = new FakeNode({ leaseSeconds, ...options, addresses: [address], port, skipsFolderAttach }, ports);
    this.nodes.set(options.name, node);
    return node;
  }

  async remove(name: string): Promise<void> {
    const node = this.nodes.get(name);
    this.nodes.delete(name);
    await node?.close();
    this.#addresses.giveBack(node?.options.addresses[0]);
  }

  async close(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.close()));
    await this.#server?.close();
    await this.watch.close();
    await this.client.close();
  }
}

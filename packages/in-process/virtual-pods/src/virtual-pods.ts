// The nodes of a virtual lab, the network between them, and their images.
import type { Clock, Random } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { MemoryFiles } from "@lenj/shell/files";
import { injectPodFault } from "./faults.js";
import { Images } from "./images/images.js";
import { type Component, type ComponentPorts, type ProxySettings, startDNS } from "./network/components.js";
import { type Link, Network } from "./network/network.js";
import { VirtualNode, type VirtualNodeOptions } from "./virtual-node.js";

export { podFaultTypes } from "./faults.js";

export interface VirtualPodsOptions extends ProxySettings {
  readonly clock: Clock;
  readonly random: Random;
  /** Default: every packet takes 0.2 ms. */
  readonly link?: Link;
}

export class VirtualPods {
  readonly images = new Images();
  readonly #nodes: VirtualNode[] = [];
  readonly #sharedVolumes = new MemoryFiles();
  readonly #network: Network;

  constructor(readonly options: VirtualPodsOptions) {
    this.#network = new Network(options.clock, options.random, options.link);
  }

  /** It is powered on, but runs no kubelet or proxy yet. */
  addNode(options: VirtualNodeOptions): VirtualNode {
    const node = new VirtualNode(options, {
      ...this.options,
      network: this.#network,
      images: this.images,
      sharedVolumes: this.#sharedVolumes,
    });
    this.#nodes.push(node);
    return node;
  }

  /** Pods reach it through the Service kube-dns, which the caller creates. */
  startDNS(address: string, ports: ComponentPorts): Component {
    return startDNS(this.#network.host(address), ports);
  }

  /** Returns the function that clears the fault. */
  inject(fault: Fault): () => void {
    return injectPodFault(this.#nodes, fault);
  }

  async close(): Promise<void> {
    for (const node of this.#nodes) node.powerOff();
  }
}

// The nodes of a virtual lab, the network between them, and their images.
import type { Clock, Random } from "@lenj/base";
import type { Fault } from "@lenj/faults";
import { type FileTree, MemoryFiles } from "@lenj/shell/files";
import { injectPodFault } from "./faults.js";
import { Images } from "./images/images.js";
import { type Component, type ComponentPorts, type ProxySettings, startDNS } from "./network/components.js";
import { type Link, Network } from "./network/network.js";
import { type SavedNode, VirtualNode, type VirtualNodeOptions } from "./virtual-node.js";

export { podFaultTypes } from "./faults.js";

export interface VirtualPodsOptions extends ProxySettings {
  readonly clock: Clock;
  readonly random: Random;
  /** Default: every packet takes 0.2 ms. */
  readonly link?: Link;
}

/** Plain data. It has no faults. */
export interface SavedPods {
  readonly images: readonly (readonly [name: string, source: string])[];
  readonly sharedVolumes: FileTree;
  readonly nodes: readonly SavedNode[];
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

  /** Changes nothing. Undefined while a container starts or exits, or has a process that cannot be continued, such as a script. */
  save(): SavedPods | undefined {
    const running = this.#nodes.flatMap(({ runtime }) => runtime.running);
    if (running.some(({ main }) => !main.isSavedWhole)) return undefined;
    return {
      images: [...this.images.defined],
      sharedVolumes: this.#sharedVolumes.copyTree(),
      nodes: this.#nodes.map((node) => node.save()),
    };
  }

  /** Needs the same nodes, unused. The containers run once `resumeContainers` is called. */
  restore({ images, sharedVolumes, nodes }: SavedPods): void {
    for (const [name, source] of images) this.images.define(name, source);
    for (const [index, node] of this.#nodes.entries()) node.restore(nodes[index] as SavedNode);
    this.#sharedVolumes.replaceTree(sharedVolumes);
  }

  resumeContainers(): void {
    for (const { runtime } of this.#nodes) runtime.resumeContainers();
  }

  /** Returns the function that clears the fault. */
  inject(fault: Fault): () => void {
    return injectPodFault(this.#nodes, fault);
  }

  async close(): Promise<void> {
    for (const node of this.#nodes) node.powerOff();
  }
}

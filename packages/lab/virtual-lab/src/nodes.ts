// The lab's nodes and the network of their pods.
import { dnsAddress, LabError, nodeAddress, ordinals } from "@lenj/lab";
import type { VirtualNode } from "@lenj/virtual-pods/virtual-node";
import { VirtualPods } from "@lenj/virtual-pods/virtual-pods";
import type { Supervisor } from "./backend/supervisor.js";
import { Incarnation } from "./kernel/incarnation.js";

const capacity = { cpu: "4", memory: "8Gi", pods: "110" };

export class Nodes {
  readonly pods: VirtualPods;
  readonly byName = new Map<string, VirtualNode>();

  constructor(
    readonly supervisor: Supervisor,
    count: number,
  ) {
    const { loop, network } = supervisor;
    this.pods = new VirtualPods({
      clock: new Incarnation(loop, "a container").clock,
      random: loop.newRandom(),
      link: (from, to) => (from === to ? 0 : network.transmit(supervisor.hostAt(from) ?? "", supervisor.hostAt(to) ?? "", 0)),
      dnsAddresses: [dnsAddress(1)],
    });
    for (const n of ordinals(count)) {
      const name = `node-${n}`;
      const node = this.pods.addNode({ name, address: nodeAddress(n), capacity });
      this.byName.set(name, node);
      supervisor.switches.set(name, node);
    }
  }

  /** Sends a request from the node with the fewest faults. */
  readonly fetch: VirtualNode["fetch"] = async (url, options) => {
    const { supervisor } = this;
    const faultsOf = (name: string): number =>
      supervisor.cuts.filter((cut) => cut.includes(name)).length +
      Number(supervisor.linkOf(name) !== undefined) +
      Number(!supervisor.process(`${name}/proxy`).isResponsive);
    const [best] = [...this.byName].filter(([name]) => supervisor.isPoweredOn(name)).sort(([a], [b]) => faultsOf(a) - faultsOf(b));
    if (best === undefined) throw new LabError("UNAVAILABLE", `Cannot reach ${url}: all nodes are powered off`);
    return await best[1].fetch(url, options);
  };
}

import { defined } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeStatus } from "../api/control.js";

/** Remembers the nodes' zones, so that a fault can name one while the API server is down. */
export class NodeZones {
  #zones: ReadonlyMap<string | undefined, string | undefined> = new Map();

  addTo(nodes: readonly NodeStatus[], found: readonly corev1.Node[] | undefined): NodeStatus[] {
    if (found) this.#zones = new Map(found.map(({ metadata }) => [metadata?.name, metadata?.labels?.["topology.kubernetes.io/zone"]]));
    return nodes.map((node) => ({ ...node, ...defined({ zone: this.#zones.get(node.name) }) }));
  }
}

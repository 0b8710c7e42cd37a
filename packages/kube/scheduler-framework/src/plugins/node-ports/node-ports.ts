import { always } from "../../core/cluster-events.js";
import type { Plugin } from "../../core/framework.js";
import { type HostPort, hostPortsOf } from "../../core/node-snapshot.js";

/** Two pods of a node cannot have the same host port. */
export const nodePorts: Plugin = {
  name: "NodePorts",
  weight: 0,
  isLocal: true,
  wakesOn: {
    NodeAdd: always,
    PodDelete: (pod, { before = {} }) => overlap(hostPortsOf(pod), hostPortsOf(before)),
  },
  preFilter: (pod) => (pod.hostPorts.length === 0 ? "skip" : undefined),
  filter: (pod, node) => {
    const isTaken = node.pods.some((placed) => overlap(pod.hostPorts, placed.hostPorts));
    return isTaken ? { isResolvable: true, reasons: ["node(s) didn't have free ports for the requested pod ports"] } : undefined;
  },
};

const overlap = (wanted: readonly HostPort[], used: readonly HostPort[]): boolean => wanted.some((a) => used.some((b) => conflicts(a, b)));

/** The unspecified address overlaps with every other. */
function conflicts(a: HostPort, b: HostPort): boolean {
  return a.port === b.port && a.protocol === b.protocol && (a.ip === b.ip || a.ip === "0.0.0.0" || b.ip === "0.0.0.0");
}

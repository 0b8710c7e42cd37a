// Which processes and nodes a lab cannot do without. Pure.
import type { Condition, LabStatus, NodeStatus } from "../api/control.js";

/** How many replicas of each component must work. Other kinds of processes are add-ons. A node includes its kubelet, runtime and proxy. */
const quorums: Readonly<Record<string, "one" | "majority" | "all in service">> = {
  store: "majority",
  apiserver: "one",
  balancer: "one",
  "controller-manager": "one",
  scheduler: "one",
  dns: "one",
  node: "all in service",
};

/** "node-1" for "node-1/kubelet". */
export const hostOf = (subject: string): string => subject.split("/")[0] ?? "";

/** Those of the `failing` subjects whose component is left without its quorum. A subject that is no process or node has no replicas. */
export function findRequired(status: LabStatus, failing: readonly string[]): string[] {
  const { processes, nodes } = status;
  const failed = new Set(failing.map(hostOf));
  return failing.filter((subject) => {
    const node = nodes.find(({ name }) => name === hostOf(subject));
    const kind = node === undefined ? processes.find(({ name }) => name === subject)?.kind : "node";
    if (kind === undefined) return true;
    const replicas = node === undefined ? processes.filter((process) => process.kind === kind) : nodes;
    const working = replicas.filter(({ name }) => !failed.has(name)).length;
    switch (quorums[kind]) {
      case "one":
        return working === 0;
      case "majority":
        return working * 2 <= replicas.length;
      case "all in service":
        return working === 0 || (node !== undefined && isInService(node, status));
      default:
        return false;
    }
  });
}

/** False for a remote or autoscaled node, and for one that the user has powered off, stopped or given a network fault. */
function isInService({ name, power }: NodeStatus, { processes, cuts, links, conditions, faults = [] }: LabStatus): boolean {
  const parts = [name, `${name}/kubelet`, `${name}/runtime`];
  const isTakenOut =
    power === "off" ||
    cuts.some((cut) => cut.includes(name)) ||
    links.some(({ host }) => host === name) ||
    faults.some(({ fault }) => parts.includes(fault.target)) ||
    processes.some((process) => parts.includes(process.name) && (process.state === "held" || process.state === "paused"));
  // A remote node has no conditions here. One that awaits its CNI plugin is needed to run that.
  const isNeeded = ({ subject, isOptional, code }: Condition): boolean =>
    subject === name && (!isOptional || code === "pod-network-missing");
  return !isTakenOut && (conditions?.some(isNeeded) ?? true);
}

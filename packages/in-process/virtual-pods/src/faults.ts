// Faults on virtual pods. As in a lab, a fault on a container ends with the container, and a network fault ends with the sandbox.
import { type Fault, parsePodTarget } from "@lenj/faults";
import { parsePeer } from "@lenj/faults/effects/peer";
import type { Container } from "./containers/container.js";
import type { VirtualNode } from "./virtual-node.js";

export const podFaultTypes = ["kill", "pause", "partition", "delay", "loss", "dns-fault", "http-fault", "stress", "clock-skew"] as const;

/** The simulation has no packet contents, packet order or disk usage. */
const unsupportedParameters = [
  "reorderPercent",
  "correlationPercent",
  "duplicatePercent",
  "corruptPercent",
  "diskBytes",
  "clocks",
  "damage",
  "process",
  "match",
  "dropDirty",
];

type ContainerFault = Fault<"kill" | "pause" | "stress" | "clock-skew">;
type Pod = ReturnType<typeof findPod>;

/** Returns the function that clears the fault. Deleting the pod of a kill fault is left to the caller. */
export function injectPodFault(nodes: readonly VirtualNode[], fault: Fault): () => void {
  const [unsupported] = Object.entries(fault).find(([name, value]) => unsupportedParameters.includes(name) && value) ?? [];
  if (unsupported !== undefined) throw needsLab(`${unsupported} in a ${fault.type} fault`);
  const pod = findPod(nodes, fault.target);
  switch (fault.type) {
    case "kill":
    case "pause":
    case "stress":
    case "clock-skew":
      return injectIntoContainers(fault, pod);
    case "partition":
    case "delay":
    case "loss":
    case "dns-fault":
    case "http-fault": {
      if (pod.network === pod.network.host.root) throw new Error(`${fault.target} uses the host network. Inject the fault into its node.`);
      const names = "from" in fault ? fault.from?.split(",") : undefined;
      const active = { ...fault, peers: names?.map((name) => parsePeer(name) ?? { range: findPod(nodes, name).network.address }) };
      pod.network.faults.add(active);
      return () => void pod.network.faults.delete(active);
    }
    default:
      throw needsLab(`the fault ${fault.type}`);
  }
}

const needsLab = (what: string): Error => new Error(`Simulated pods do not support ${what}. Use a lab with real containers.`);

function findPod(nodes: readonly VirtualNode[], target: string) {
  const key = parsePodTarget(target);
  if (key === undefined) throw new Error(`${JSON.stringify(target)} must be pod/[NAMESPACE/]NAME`);
  for (const node of nodes) {
    const pod = node.runtime.findPod(key.namespace, key.name);
    if (pod !== undefined) return { ...pod, node };
  }
  throw new Error(`${target} is not running`);
}

function injectIntoContainers(fault: ContainerFault, { node, uid, containers }: Pod): () => void {
  const names = fault.container?.split(",") ?? [...containers.keys()];
  const unknown = names.find((name) => !containers.has(name));
  if (unknown !== undefined) throw new Error(`${fault.target} has no container ${unknown}`);
  const running = names.flatMap((name) => containers.get(name) ?? []);
  const preventsRestarts = fault.type === "kill" && (fault.hold || fault.deletePod);
  if (running.length === 0 && !preventsRestarts)
    throw new Error(`${fault.target} has no running container ${fault.container ?? ""}`.trim());
  const selected = fault.type === "stress" && fault.container === undefined ? running.slice(0, 1) : running;
  const undos = selected.map((container) => injectIntoContainer(fault, container));
  const hold = { uid, names };
  if (preventsRestarts) node.holds.add(hold);
  return () => {
    node.holds.delete(hold);
    for (const undo of undos.splice(0)) undo();
  };
}

function injectIntoContainer(fault: ContainerFault, container: Container): () => void {
  switch (fault.type) {
    case "kill":
      if (fault.signal === "SIGTERM") container.terminate();
      else if ((fault.signal ?? "SIGKILL") === "SIGKILL") container.stop(0);
      else throw needsLab(`the signal ${fault.signal}`);
      return () => {};
    case "pause":
      return container.clock.pause();
    case "stress":
      return container.hold({ millicores: (fault.cpus ?? 0) * (fault.loadPercent ?? 100) * 10, memoryBytes: fault.memoryBytes ?? 0 });
    case "clock-skew":
      container.clock.skewMs += fault.skewMs;
      return () => {
        container.clock.skewMs -= fault.skewMs;
      };
  }
}

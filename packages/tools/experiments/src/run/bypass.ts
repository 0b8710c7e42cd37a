// Whether faults are on the path of the load.
import { resources } from "@lenj/client";
import { type Fault, scopeOf } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import type { RunPorts } from "./ports.js";
import { addressOfCheck, isLoopback } from "./requests.js";
import { withDeadline } from "./waiting.js";

const listTimeoutMs = 2_000;

const hostsOf = (faults: readonly Fault[]): string[] =>
  faults.flatMap((fault) => [fault.target, ...("from" in fault ? [fault.from] : [])]).map((name) => name?.split("/")[0] ?? "");

/** Otherwise the load does without cluster DNS, which shares a process with other components in a compact lab. */
export const disturbsDNS = ({ faults, random }: Experiment): boolean =>
  hostsOf([...faults, ...(random?.choices ?? [])].flatMap((entry) => entry.faults)).some((name) => /^dns-\d+$/.test(name));

/** Whether everything that the experiment measures depends on pods. */
const loadsOnlyPods = ({ requests, clients, probes, writes }: Experiment): boolean =>
  writes === undefined &&
  requests.length + clients.length + probes.length > 0 &&
  probes.every(({ check }) => !isLoopback(addressOfCheck(check) ?? "localhost:"));

/** Why the faults are off the load's path now. Undefined if they may be on it, or the API server does not respond. */
export async function findBypass(
  faults: readonly Fault[],
  experiment: Experiment,
  { client, clock }: RunPorts,
): Promise<string | undefined> {
  if (!loadsOnlyPods(experiment) || faults.some(({ target }) => scopeOf(target) !== "lab")) return undefined;
  const hosts = new Set(hostsOf(faults));
  // A loss spares the traffic between the lab's own address and that of a node, which `lenj` commands need.
  const isLoss = faults.every(({ type }) => type === "loss");
  const isEmptyNode = async (name: string, signal: AbortSignal): Promise<boolean> => {
    const fieldSelector = `spec.nodeName=${name},metadata.namespace!=kube-system`;
    const [{ items }] = await Promise.all([
      client.list<corev1.Pod>(resources.pods, { fieldSelector, signal }),
      client.get(resources.nodes, { name }, { signal }),
    ]);
    return items.every(({ spec }) => isLoss && spec?.hostNetwork === true);
  };
  const found = await withDeadline(clock, listTimeoutMs, (signal) =>
    Promise.all([...hosts].map((name) => isEmptyNode(name, signal))),
  ).catch(() => [false]);
  return found.every(Boolean) ? `no pod${isLoss ? " with a network of its own" : ""} ran on ${[...hosts].join(" or ")}` : undefined;
}

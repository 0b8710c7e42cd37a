// Whether faults are on the path of the load.
import { resources } from "@lenj/client";
import { type Fault, scopeOf } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClientLoad, Experiment } from "../experiment.js";
import type { ClientRecord } from "../record.js";
import type { RunPorts } from "./ports.js";
import { addressOfCheck, isLoopback } from "./requests.js";
import { withDeadline } from "./waiting.js";

const listTimeoutMs = 2_000;

const hostsOf = (faults: readonly Fault[]): string[] =>
  faults.flatMap((fault) => [fault.target, ...("from" in fault ? [fault.from] : [])]).map((name) => name?.split("/")[0] ?? "");

/** Otherwise the load does without cluster DNS, which shares a process with other components in a compact lab. */
export const disturbsDNS = ({ faults, random }: Experiment): boolean =>
  hostsOf([...faults, ...(random?.choices ?? [])].flatMap((entry) => entry.faults)).some((name) => /^dns-\d+$/.test(name));

/** Each HOST:PORT, with the namespace in which it is looked up. */
export function addressesOfLoad({ requests, probes, clients }: Experiment): { address: string; namespace: string }[] {
  const pairs = [
    ...requests.map(({ service, port, namespace }) => [`${service}:${port}`, namespace]),
    ...probes.map(({ check }) => [addressOfCheck(check), check.namespace]),
    ...clients.flatMap(({ forward, namespace }) => Object.values(forward).map((address) => [address, namespace])),
  ];
  return pairs.flatMap(([address, namespace = ""]) => (address ? { address, namespace } : []));
}

/** Each as "HOST.NAMESPACE.". The host may name another namespace. */
export const hostsOfLoad = (experiment: Experiment): string[] =>
  addressesOfLoad(experiment).map(({ address, namespace }) => `${address.split(":")[0]}.${namespace}.`);

/** The experiment's own, and those that its load and probes may name. */
export function namespacesOf(experiment: Experiment): Set<string | undefined> {
  const { namespace = "default", probes, clients } = experiment;
  const given = [...probes.map(({ check }) => check), ...clients].map((one) => one.namespace);
  return new Set([namespace, ...given, ...hostsOfLoad(experiment).flatMap((host) => host.split(".").slice(1))]);
}

/** Its own and those that its addresses may name. A client without addresses may reach any. */
export function namespacesOfClient({ namespace, forward }: ClientLoad): Pick<ClientRecord, "namespaces"> {
  const hosts = Object.values(forward).map((address) => address.split(":")[0] ?? "");
  return hosts.length === 0 ? {} : { namespaces: [namespace, ...hosts.flatMap((host) => host.split(".").slice(1))] };
}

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
  const listPods = async (name: string, signal: AbortSignal): Promise<corev1.Pod[]> => {
    const fieldSelector = `spec.nodeName=${name},metadata.namespace!=kube-system`;
    const [{ items }] = await Promise.all([
      client.list<corev1.Pod>(resources.pods, { fieldSelector, signal }),
      client.get(resources.nodes, { name }, { signal }),
    ]);
    return items.filter(({ spec, status }) => !(isLoss && spec?.hostNetwork) && !["Succeeded", "Failed"].includes(status?.phase ?? ""));
  };
  const podsByHost = await withDeadline(clock, listTimeoutMs, (signal) =>
    Promise.all([...hosts].map(async (name) => [name, await listPods(name, signal)] as const)),
  ).catch(() => undefined);
  if (podsByHost === undefined) return undefined;
  const { namespace } = experiment;
  const named = new Set([namespace, ...hostsOfLoad(experiment).flatMap((host) => host.split("."))]);
  const idle = new Map(
    podsByHost.filter(([, pods]) => !pods.some(({ metadata }) => namespace === undefined || named.has(metadata?.namespace))),
  );
  // A partition between two nodes needs pods on both.
  if (!faults.every((fault) => hostsOf([fault]).some((name) => idle.has(name)))) return undefined;
  const hasOthers = [...idle.values()].some((pods) => pods.length > 0);
  const which = `${hasOthers ? ` of the namespace ${namespace}` : ""}${isLoss ? " with a network of its own" : ""}`;
  return `no pod${which} ran on ${[...idle.keys()].join(" or ")}`;
}

// Which clients' stores a power-off, a damaged file or a failed fsync does not reach.
import { resources } from "@lenj/client";
import { allVolumesOf, type Fault, podTarget, type VolumeCut } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { ClientLoad, Experiment } from "../experiment.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { needsVolatileVolumes } from "./resolve-faults.js";
import { withDeadline } from "./waiting.js";

export interface SparedStores {
  /** The affected pods, as targets. */
  readonly hitPods: readonly string[];
  /** The clients with no affected pod known to be behind their addresses. */
  readonly sparedClients: readonly string[];
  /** Those with an affected pod and at least one more. */
  readonly replicatedClients: readonly string[];
  /** The built-in clients whose pods have a volume that kept its cache, unless all PVCs of one pod lost theirs. */
  readonly cachedClients: readonly string[];
  /** The clients with an affected pod, but no volume for data, behind their addresses. Those pods may be proxies. */
  readonly statelessClients: readonly string[];
  /** Why the faults are off the path of the whole load. */
  readonly bypass: string | undefined;
}

/** Takes the volumes that the lab has reported for the cut. */
export type FindSpared = (reported: readonly VolumeCut[]) => SparedStores;

/** Undefined for other faults. */
export async function findSparedStores(
  faults: readonly Fault[],
  experiment: Experiment,
  { client, clock }: RunPorts,
): Promise<FindSpared | undefined> {
  const targets = faults.flatMap((fault) => (needsVolatileVolumes(fault) || "damage" in fault ? fault.target : []));
  if (targets.length === 0 || experiment.clients.length === 0) return undefined;
  const lists = await withDeadline(clock, listTimeoutMs, (signal) =>
    Promise.all([client.list<corev1.Pod>(resources.pods, { signal }), client.list<corev1.Service>(resources.services, { signal })]),
  ).catch(() => undefined);
  return (reported) => sparedStoresOf(targets, experiment, lists?.[0].items ?? [], lists?.[1].items ?? [], reported);
}

export function sparedStoresOf(
  targets: readonly string[],
  { clients, requests, probes, writes }: Experiment,
  pods: readonly corev1.Pod[],
  services: readonly corev1.Service[],
  reported: readonly Pick<VolumeCut, "volume" | "spared">[],
): SparedStores {
  const volumes = reported.flatMap(({ volume, spared }) => (spared === undefined ? volume : []));
  const cached = reported.flatMap(({ volume, spared }) => (spared === undefined ? [] : volume));
  // A pod can still run after it has left the API, and its successor may have no node yet.
  const hit = pods.filter(
    (pod) =>
      targets.some((one) => [pod.spec?.nodeName, targetOf(pod)].includes(one)) || volumesOf(pod).some((one) => volumes.includes(one)),
  );
  const known = hit.flatMap(volumesOf);
  const all = clients
    .filter(({ forward }) => Object.keys(forward).length > 0)
    .map((load) => ({ name: load.name, isBuiltIn: load.store !== undefined, behind: podsBehind(load, pods, services) }));
  const spared = all.filter(({ behind }) => !behind.some((pod) => hit.includes(pod)));
  // A pod without a claim may be a proxy, and one with the same owner a replica.
  const isApart = (pod: corev1.Pod): boolean =>
    pod.spec?.volumes?.some((one) => one.persistentVolumeClaim ?? one.ephemeral) === true &&
    !hit.some((other) => ownerOf(other) === ownerOf(pod));
  const isOnlyStores = writes === undefined && requests.length + probes.length === 0 && clients.every(({ store }) => store !== undefined);
  const isSettled =
    volumes.every((one) => known.includes(one)) &&
    all.every(({ behind }) => behind.length > 0 && behind.every(({ status }) => status?.phase !== "Pending"));
  const isBypassed =
    isOnlyStores &&
    isSettled &&
    spared.length === clients.length &&
    (hit.length === 0 || spared.every(({ behind }) => behind.every(isApart)));
  const sparedClients = spared.map(({ name }) => name);
  const replicatedClients = all.filter((one) => new Set(one.behind).size > 1 && !spared.includes(one)).map(({ name }) => name);
  const keptCache = (pod: corev1.Pod): boolean =>
    [...volumesOf(pod), allVolumesOf(pod.spec?.nodeName ?? "")].some((one) => cached.includes(one));
  const hasClaimIn = (pod: corev1.Pod, names: readonly string[]): boolean =>
    volumesOf(pod).some((one) => one.startsWith("pvc/") && names.includes(one));
  const lostCache = (pod: corev1.Pod): boolean => hasClaimIn(pod, volumes) && !hasClaimIn(pod, cached);
  const hasState = (pod: corev1.Pod): boolean =>
    pod.spec?.volumes?.some((one) => one.persistentVolumeClaim ?? one.ephemeral ?? one.emptyDir ?? one.hostPath ?? one.csi) === true;
  return {
    statelessClients: all.filter((one) => !spared.includes(one) && !one.behind.some(hasState)).map(({ name }) => name),
    cachedClients: all
      .filter(({ isBuiltIn, behind }) => isBuiltIn && behind.some(keptCache) && !behind.some(lostCache))
      .map(({ name }) => name),
    hitPods: hit.map(targetOf),
    sparedClients,
    replicatedClients,
    bypass: isBypassed ? `it hit no pod behind the address of ${sparedClients.join(" or ")}` : undefined,
  };
}

const targetOf = ({ metadata }: corev1.Pod): string => podTarget(metadata?.namespace ?? "", metadata?.name ?? "");

const volumesOf = (pod: corev1.Pod): string[] =>
  (pod.spec?.volumes ?? []).map(({ name, persistentVolumeClaim, ephemeral }) => {
    const claim = ephemeral ? `${pod.metadata?.name}-${name}` : persistentVolumeClaim?.claimName;
    return claim === undefined ? `${targetOf(pod)}/${name}` : `pvc/${pod.metadata?.namespace}/${claim}`;
  });

const ownerOf = ({ metadata }: corev1.Pod): string | undefined => metadata?.ownerReferences?.[0]?.uid ?? metadata?.uid;

/** Empty unless every address names a pod, or a Service with a selector. */
function podsBehind({ forward, namespace }: ClientLoad, pods: readonly corev1.Pod[], services: readonly corev1.Service[]): corev1.Pod[] {
  const found = Object.values(forward).map((address) => {
    const host = `${address.split(":")[0]}.${namespace}.`;
    const service = services.find(({ metadata }) => host.startsWith(`${metadata?.name}.${metadata?.namespace}.`));
    const labels = Object.entries(service?.spec?.selector ?? {});
    return pods.filter(({ metadata, spec }) =>
      labels.length > 0
        ? metadata?.namespace === service?.metadata?.namespace && labels.every(([key, value]) => metadata?.labels?.[key] === value)
        : host.startsWith(`${spec?.hostname}.${spec?.subdomain}.${metadata?.namespace}.`),
    );
  });
  return found.every((some) => some.length > 0) ? found.flat() : [];
}

// The canonical form of an Endpoints object's subsets. Pure.
//
// SU1. Each port is in exactly one subset, together with the other ports that have the same addresses.
// SU2. An address that is listed for a port as both ready and not ready is not ready.
// Source: pkg/api/v1/endpoints RepackSubsets.
import { canonicalJSON, compareStrings, getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { sortEndpointsPorts, sortSubsets } from "./port-order.js";

interface Member {
  readonly address: corev1.EndpointAddress;
  readonly isReady: boolean;
}

const byKey = <T>(map: ReadonlyMap<string, T>): [string, T][] => [...map].sort(([a], [b]) => compareStrings(a, b));

/** Addresses are sorted by the text of their IP, and then by their target's UID. */
export function repackSubsets(subsets: readonly corev1.EndpointSubset[]): corev1.EndpointSubset[] {
  const byPort = new Map<string, { port: corev1.EndpointPort | undefined; members: Map<string, Member> }>();
  // Of two entries for one address, the first stands for it at every port.
  const firsts = new Map<string, corev1.EndpointAddress>();
  for (const { addresses = [], notReadyAddresses = [], ports = [] } of subsets)
    for (const port of ports.length === 0 ? [undefined] : ports) {
      const { members } = getOrInsert(byPort, canonicalJSON(port ?? null), () => ({ port, members: new Map<string, Member>() }));
      const add = (address: corev1.EndpointAddress, isReady: boolean): void => {
        const key = `${address.ip} ${address.targetRef?.uid ?? ""}`;
        members.set(key, { address: getOrInsert(firsts, key, () => address), isReady: isReady && members.get(key)?.isReady !== false });
      };
      for (const address of addresses) add(address, true);
      for (const address of notReadyAddresses) add(address, false);
    }
  const byMembers = new Map<string, { members: Member[]; ports: corev1.EndpointPort[] }>();
  for (const [, { port, members }] of byKey(byPort)) {
    const sorted = byKey(members);
    const key = sorted.map(([id, { isReady }]) => `${id} ${isReady}`).join();
    const { ports } = getOrInsert(byMembers, key, () => ({ members: sorted.map(([, member]) => member), ports: [] }));
    if (port !== undefined) ports.push(port);
  }
  const repacked = [...byMembers.values()].map(({ members, ports }) => {
    const addressesThat = (areReady: boolean): corev1.EndpointAddress[] =>
      members.filter(({ isReady }) => isReady === areReady).map(({ address }) => address);
    return subsetOf(addressesThat(true), addressesThat(false), sortEndpointsPorts(ports));
  });
  return sortSubsets(repacked);
}

export const countAddresses = (subsets: readonly corev1.EndpointSubset[], list: "addresses" | "notReadyAddresses"): number =>
  subsets.reduce((sum, subset) => sum + (subset[list]?.length ?? 0), 0);

/** Ready addresses take precedence, and each subset keeps its share. Source: truncateEndpoints in pkg/controller/endpoint. */
export function truncateSubsets(subsets: readonly corev1.EndpointSubset[], max: number): corev1.EndpointSubset[] {
  const shares = (list: "addresses" | "notReadyAddresses", limit: number): corev1.EndpointAddress[][] => {
    const total = Math.max(1, countAddresses(subsets, list));
    let left = limit;
    return subsets.map(({ [list]: all = [] }) => {
      const kept = all.slice(0, Math.min(left, Math.ceil((all.length / total) * limit)));
      left -= kept.length;
      return kept;
    });
  };
  const ready = shares("addresses", max);
  const notReady = shares("notReadyAddresses", max - ready.flat().length);
  return subsets
    .map(({ ports = [] }, at) => subsetOf(ready[at] ?? [], notReady[at] ?? [], ports))
    .filter(({ addresses, notReadyAddresses }) => addresses !== undefined || notReadyAddresses !== undefined);
}

function subsetOf(
  addresses: corev1.EndpointAddress[],
  notReadyAddresses: corev1.EndpointAddress[],
  ports: corev1.EndpointPort[],
): corev1.EndpointSubset {
  return {
    ...(addresses.length > 0 && { addresses }),
    ...(notReadyAddresses.length > 0 && { notReadyAddresses }),
    ...(ports.length > 0 && { ports }),
  };
}

// Which zone's clients each endpoint is for, so that every zone has as much as its processors' share. Pure.
//
// TH1. Hints stay as they are while every endpoint has one, and no zone has more than it may or less than it must.
// TH2. Either all ready endpoints have hints, or none: a zone without any would lose the Service.
// Source: staging/endpointslice/topologycache.

import { Quantity } from "@lenj/apimachinery";
import { isReady } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";

/** The deprecated one takes precedence. */
const ANNOTATIONS = ["service.kubernetes.io/topology-aware-hints", "service.kubernetes.io/topology-mode"];
const ZONE_LABEL = "topology.kubernetes.io/zone";
const controlPlaneLabels = ["node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"];
/** By so much more than its share a zone's endpoints may have to do. */
const OVERLOAD_MAX = 0.2;

export function wantsTopologyHints({ metadata }: corev1.Service): boolean {
  const mode = ANNOTATIONS.map((name) => metadata?.annotations?.[name]).find((value) => value !== undefined);
  return mode === "Auto" || mode === "auto";
}

/** Shares of all processors by zone; undefined: not every ready node says its zone and processors, or there is one zone only. */
export function processorShares(nodes: readonly corev1.Node[]): ReadonlyMap<string, number> | undefined {
  const cpus = new Map<string, number>();
  for (const { metadata, status } of nodes.filter(isReady)) {
    if (controlPlaneLabels.some((label) => metadata?.labels?.[label] !== undefined)) continue;
    const zone = metadata?.labels?.[ZONE_LABEL] ?? "";
    const cpu = Number(Quantity.parse(status?.allocatable?.["cpu"] ?? "0").milliValue());
    if (zone === "" || cpu === 0) return undefined;
    cpus.set(zone, (cpus.get(zone) ?? 0) + cpu);
  }
  const total = [...cpus.values()].reduce((sum, cpu) => sum + cpu, 0);
  return cpus.size < 2 ? undefined : new Map([...cpus].map(([zone, cpu]) => [zone, cpu / total]));
}

export interface ReadyEndpoint {
  readonly id: string;
  readonly zone: string | undefined;
  /** The zone that it was for until now. */
  readonly hint: string | undefined;
}

/** Zones by endpoint, or why there are none. */
export function planHints(
  endpoints: readonly ReadyEndpoint[],
  shares: ReadonlyMap<string, number> | undefined,
): ReadonlyMap<string, string> | string {
  if (shares === undefined) return "Insufficient Node information: allocatable CPU or zone not specified on one or more nodes";
  const numbers = `(${endpoints.length} endpoints, ${shares.size} zones)`;
  if (shares.size > endpoints.length) return `Insufficient number of endpoints ${numbers}`;
  const least = new Map([...shares].map(([zone, share]) => [zone, Math.ceil(share * endpoints.length * (1 / (1 + OVERLOAD_MAX)))]));
  const spare = endpoints.length - [...least.values()].reduce((sum, count) => sum + count, 0);
  if (spare < 0) return `Unable to allocate minimum required endpoints to each zone without exceeding overload threshold ${numbers}`;
  if (endpoints.some(({ zone = "" }) => zone === "")) return "One or more endpoints do not have a zone specified";
  const kept = new Map(endpoints.map(({ id, hint = "" }) => [id, hint]));
  const isFair = [...least].every(([zone, count]) => {
    const has = countOf(kept, zone);
    return has >= count && has <= count + spare;
  });
  if (isFair && [...kept.values()].every((zone) => shares.has(zone))) return kept;
  return redistribute(endpoints, shares, least);
}

const countOf = (hints: ReadonlyMap<string, string>, zone: string): number => [...hints.values()].filter((other) => other === zone).length;

/** Each for its own zone, but for those that a zone with too many gives to one with too few. */
function redistribute(
  endpoints: readonly ReadyEndpoint[],
  shares: ReadonlyMap<string, number>,
  least: ReadonlyMap<string, number>,
): ReadonlyMap<string, string> {
  const hints = new Map(endpoints.map(({ id, zone = "" }) => [id, zone]));
  const wantOf = (zone: string): number => Math.max((shares.get(zone) ?? 0) * endpoints.length, least.get(zone) ?? 0);
  for (;;) {
    const zones = [...new Set([...shares.keys(), ...hints.values()])].sort();
    const surplus = zones.map((zone) => ({ zone, count: countOf(hints, zone) - wantOf(zone) })).sort((a, b) => b.count - a.count);
    const [giver, taker] = [surplus[0], surplus.at(-1)];
    if (giver === undefined || taker === undefined || giver.count < 0.5 || taker.count > -0.5 || (giver.count < 1 && taker.count > -1))
      return hints;
    const given = [...hints].find(([, zone]) => zone === giver.zone)?.[0] ?? "";
    hints.set(given, taker.zone);
  }
}

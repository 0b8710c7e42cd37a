// How full nodes are liked: the emptier the better, the fuller the better, or by a curve of one's own.
// Source: pkg/scheduler/framework/plugins/noderesources.
import { fieldsOf } from "../../config/configuration-fields.js";
import { scoreMax } from "../../core/framework.js";
import type { DeviceView, NodeInfo, PlacedPod } from "../../core/node-snapshot.js";
import { amountOf } from "../../core/pod-resources.js";
import { countDevices } from "../dynamic-resources/extended-resources.js";

interface WeighedResource {
  readonly name: string;
  readonly weight: number;
}

export interface ScoringStrategy {
  readonly resources: readonly WeighedResource[];
  /** The score of one resource, of which `requested` of `allocatable` would be taken. */
  scoreOf(requested: number, allocatable: number): number;
  /** A resource that scores nothing is left out of the average. */
  readonly skipsZero?: boolean;
}

const bothAlike = [
  { name: "cpu", weight: 1 },
  { name: "memory", weight: 1 },
];

export const leastAllocated: ScoringStrategy = {
  resources: bothAlike,
  scoreOf: (requested, allocatable) => (requested > allocatable ? 0 : Math.floor(((allocatable - requested) * scoreMax) / allocatable)),
};

const mostAllocated: ScoringStrategy = {
  resources: bothAlike,
  scoreOf: (requested, allocatable) => Math.floor((Math.min(requested, allocatable) * scoreMax) / allocatable),
};

/** How much of a resource the node's pods have, and how much there is. Special hardware matters only to pods that ask for it. */
export function supplyOf(name: string, wanted: number, node: NodeInfo, devices?: DeviceView): readonly [taken: number, offered: number] {
  if (wanted === 0 && /\/|^hugepages-/.test(name)) return [0, 0];
  const offered = amountOf(node.allocatable, name);
  return offered === 0 ? countDevices(name, node, devices) : [amountOf(node.requested, name), offered];
}

/** The weighted average over the resources that the node has. */
export function scoreResources({ requests }: PlacedPod, node: NodeInfo, strategy: ScoringStrategy, devices?: DeviceView): number {
  const { resources, scoreOf, skipsZero } = strategy;
  let [sum, weights] = [0, 0];
  for (const { name, weight } of resources) {
    const [wanted, taken, offered] =
      name === "cpu"
        ? [requests.scored.milliCPU, node.scored.milliCPU, node.allocatable.milliCPU]
        : name === "memory"
          ? [requests.scored.memoryBytes, node.scored.memoryBytes, node.allocatable.memoryBytes]
          : [amountOf(requests.actual, name), ...supplyOf(name, amountOf(requests.actual, name), node, devices)];
    if (offered === 0) continue;
    const score = scoreOf(wanted + taken, offered);
    if (skipsZero === true && score === 0) continue;
    sum += score * weight;
    weights += weight;
  }
  if (weights === 0) return 0;
  return skipsZero === true ? Math.round(sum / weights) : Math.floor(sum / weights);
}

/** Throws an Error that names the field which is wrong. */
export function parseStrategy(value: unknown, path: string): ScoringStrategy {
  const fields = fieldsOf(value, path, ["type", "resources", "requestedToCapacityRatio"]);
  const listed = (fields["resources"] ?? []) as readonly unknown[];
  const resources = (listed.length === 0 ? bothAlike : listed).map((one, position): WeighedResource => {
    const at = `${path}.resources[${position}]`;
    const { name, weight: given } = fieldsOf(one, at, ["name", "weight"]);
    const weight = given || 1;
    if (typeof name !== "string" || name === "") throw new Error(`${at}.name: must be the name of a resource`);
    if (typeof weight !== "number" || weight < 1 || weight > 100) throw new Error(`${at}.weight: must be between 1 and 100`);
    return { name, weight };
  });
  const type = fields["type"] ?? "";
  if (type !== "RequestedToCapacityRatio" && fields["requestedToCapacityRatio"])
    throw new Error(`${path}.requestedToCapacityRatio: must be nil when type is not RequestedToCapacityRatio`);
  if (type === "LeastAllocated") return { ...leastAllocated, resources };
  if (type === "MostAllocated") return { ...mostAllocated, resources };
  if (type !== "RequestedToCapacityRatio")
    throw new Error(`${path}.type: ${JSON.stringify(type)} must be LeastAllocated, MostAllocated or RequestedToCapacityRatio`);
  const curve = parseCurve(fields["requestedToCapacityRatio"] ?? {}, `${path}.requestedToCapacityRatio`);
  const scoreOf = (requested: number, allocatable: number): number =>
    curve(requested > allocatable ? 100 : Math.floor((requested * 100) / allocatable));
  return { resources, scoreOf, skipsZero: true };
}

interface Point {
  readonly utilization: number;
  /** Of 10. */
  readonly score: number;
}

function parseCurve(value: unknown, path: string): (utilization: number) => number {
  const { shape } = fieldsOf(value, path, ["shape"]);
  if (!Array.isArray(shape) || shape.length === 0) throw new Error(`${path}.shape: at least one point must be specified`);
  const points = shape.map((point: Partial<Point>): Point => ({ utilization: 0, score: 0, ...point }));
  for (const [position, { utilization, score }] of points.entries()) {
    const at = `${path}.shape[${position}]`;
    if (!(utilization >= 0 && utilization <= 100)) throw new Error(`${at}.utilization: must be between 0 and 100`);
    if (!(score >= 0 && score <= 10)) throw new Error(`${at}.score: must be between 0 and 10`);
    if (position > 0 && utilization <= (points[position - 1] as Point).utilization)
      throw new Error(`${at}.utilization: values must be sorted in increasing order`);
  }
  return (utilization) => {
    const next = points.findIndex((point) => utilization <= point.utilization);
    const [from, to] = [points[next - 1], points[next] ?? (points.at(-1) as Point)];
    if (next <= 0 || from === undefined) return to.score * 10;
    const rise = (to.score - from.score) * 10 * (utilization - from.utilization);
    return from.score * 10 + Math.trunc(rise / (to.utilization - from.utilization));
  };
}

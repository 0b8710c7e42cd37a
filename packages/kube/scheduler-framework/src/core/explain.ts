// Why a pod runs where it does, or nowhere: what every plugin says of every node, and the least that would have to change. Pure.
import type { policyv1 } from "@lenj/proto/k8s";
import { scoreNodes } from "./cycle.js";
import { prepareFilters, rejectionBesideNominated } from "./filtering.js";
import type { Plugin, PreemptionPlan, Rejection } from "./framework.js";
import { type NodeInfo, type NodeSnapshot, type PlacedPod, placePod } from "./node-snapshot.js";
import { choosePreemption, findPreemptions, preemptionObstacle } from "./preemption.js";
import { shortfallOf, suggestionFor } from "./suggestions.js";

export interface NodeVerdict {
  readonly node: string;
  /** Of all plugins, where a decision stops at the first. */
  readonly rejections: readonly Rejection[];
  /** What each plugin adds, where the node takes the pod; by plugin. */
  readonly scores: ReadonlyMap<string, number>;
  readonly total: number;
}

export interface Placement {
  readonly verdicts: readonly NodeVerdict[];
  /** Nodes on which less important pods could make room. */
  readonly candidates: readonly PreemptionPlan[];
  /** Whose room the pod would get; nobody's where it may not take any. */
  readonly preemption: PreemptionPlan | undefined;
  /** All of them together make one node take the pod; none where one does, or where nothing is known to help. */
  readonly remedies: readonly string[];
}

export function explainPlacement(
  pod: PlacedPod["pod"],
  snapshot: NodeSnapshot,
  plugins: readonly Plugin[],
  budgets: readonly policyv1.PodDisruptionBudget[] = [],
): Placement {
  const placed = placePod(pod);
  const known = prepareFilters(placed, snapshot, plugins);
  const rejectionsOf = (node: NodeInfo): Rejection[] => {
    if (known.refusal !== undefined) return [known.refusal];
    const own = known.filters.flatMap(({ plugin, state }) => {
      const rejection = plugin.filter?.(placed, node, state);
      return rejection === undefined ? [] : [{ plugin: plugin.name, ...rejection }];
    });
    const kept = own.length === 0 ? rejectionBesideNominated(known, node) : undefined;
    return kept === undefined ? own : [{ ...kept, reasons: kept.reasons.map((reason) => `${reason} when nominated pods are counted`) }];
  };
  const rejected = new Map(snapshot.nodes.map((node) => [node.name, rejectionsOf(node)]));
  const feasible = snapshot.nodes.filter(({ name }) => rejected.get(name)?.length === 0);
  const scores = plugins
    .filter(({ score }) => score !== undefined)
    .map((plugin) => ({ name: plugin.name, sums: scoreNodes(placed, feasible, snapshot, [plugin]) }));
  const verdicts = snapshot.nodes.map((node) => {
    const position = feasible.indexOf(node);
    const own = new Map(position < 0 ? [] : scores.map(({ name, sums }) => [name, sums[position] ?? 0]));
    const total = [...own.values()].reduce((sum, score) => sum + score, 0);
    return { node: node.name, rejections: rejected.get(node.name) ?? [], scores: own, total };
  });
  if (feasible.length > 0) return { verdicts, candidates: [], preemption: undefined, remedies: [] };
  const first = new Map([...rejected].flatMap(([name, [rejection]]) => (rejection === undefined ? [] : [[name, rejection] as const])));
  const candidates = findPreemptions(placed, snapshot, first, plugins, budgets, { startOffset: 0 });
  return {
    verdicts,
    candidates,
    preemption: preemptionObstacle(pod, false) === undefined ? choosePreemption(candidates) : undefined,
    remedies: findSuggestions(placed, snapshot.nodes, rejected),
  };
}

/** The shortest list that answers everything one node has against the pod; of nodes that have the same against it, that which lacks least. */
function findSuggestions(pod: PlacedPod, nodes: readonly NodeInfo[], rejected: ReadonlyMap<string, readonly Rejection[]>): string[] {
  const complete = nodes.flatMap((node) => {
    const rejections = rejected.get(node.name) ?? [];
    const remedies = rejections.map((rejection) => suggestionFor(rejection, pod, node));
    if (remedies.includes(undefined)) return [];
    return {
      remedies: [...new Set(remedies as string[])],
      plugins: rejections.map(({ plugin }) => plugin).join(),
      lack: shortfallOf(pod, node),
    };
  });
  const [shortest] = complete.sort((a, b) => a.remedies.length - b.remedies.length);
  return complete.filter(({ plugins }) => plugins === shortest?.plugins).sort((a, b) => a.lack - b.lack)[0]?.remedies ?? [];
}

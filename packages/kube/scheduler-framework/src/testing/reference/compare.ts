// Holds the scheduler's decisions against those of the plain rules.
import { SeededRandom } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { NodeTable } from "../../cache/node-table.js";
import { chooseNode, schedulePod } from "../../core/cycle.js";
import { type CycleReport, type PluginScores, reportCycle } from "../../core/cycle-report.js";
import { explainPlacement } from "../../core/explain.js";
import { filterNodes } from "../../core/filtering.js";
import type { Plugin } from "../../core/framework.js";
import { createNodeInfo, type NodeSnapshot, placePod } from "../../core/node-snapshot.js";
import { Ranking } from "../../core/ranking.js";
import { refusals, type Situation, situationOf } from "./plain-rules.js";
import { plainScores } from "./plain-scores.js";
import { podWideProblem, volumeRefusals } from "./plain-volumes.js";
import { type RawCluster, randomCluster } from "./random-cluster.js";

interface Verdict {
  /** What the pod would meet anywhere. */
  readonly problem?: string | undefined;
  /** By node and plugin. */
  readonly refused: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;
  /** By plugin and node, weighted. */
  readonly scores: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export function snapshotOfRaw(cluster: RawCluster, placed: readonly corev1.Pod[]): NodeSnapshot {
  const all = [...cluster.pods, ...placed];
  const nodes = cluster.nodes.map((node) =>
    createNodeInfo(node, all.filter(({ spec }) => spec?.nodeName === node.metadata?.name).map(placePod)),
  );
  const named = <T extends { metadata?: corev1.Pod["metadata"] }>(list: readonly T[], name: string): T | undefined =>
    list.find(({ metadata }) => metadata?.name === name);
  return {
    nodes,
    namespaceLabels: (name) => cluster.namespaces[name],
    volumes: {
      claim: (namespace, name) => cluster.claims.find((claim) => claim.metadata?.namespace === namespace && claim.metadata.name === name),
      volume: (name) => named(cluster.volumes, name),
      volumes: () => cluster.volumes,
      storageClass: (name) => named(cluster.classes, name),
    },
  };
}

function plainVerdict(pod: corev1.Pod, now: Situation, plugins: readonly Plugin[]): Verdict {
  const problem = podWideProblem(pod, now);
  if (problem !== undefined) return { problem, refused: {}, scores: {} };
  const { nodes } = now.cluster;
  const refused = Object.fromEntries(
    nodes
      .map((node) => [node.metadata?.name, { ...refusals(pod, node, now), ...volumeRefusals(pod, node, now) }] as const)
      .filter(([, reasons]) => Object.keys(reasons).length > 0),
  );
  const feasible = nodes.filter(({ metadata }) => refused[metadata?.name ?? ""] === undefined);
  const weightOf = (name: string): number => plugins.find((plugin) => plugin.name === name)?.weight ?? 0;
  const scores = Object.entries(plainScores).map(([name, score]) => {
    const own = feasible.length === 0 ? [] : score(pod, feasible, now);
    return [
      name,
      Object.fromEntries(feasible.map(({ metadata }, position) => [metadata?.name, (own[position] ?? 0) * weightOf(name)])),
    ] as const;
  });
  return { refused, scores: Object.fromEntries(scores) };
}

function ownVerdict(pod: corev1.Pod, snapshot: NodeSnapshot, plugins: readonly Plugin[]): Verdict {
  const { verdicts } = explainPlacement(pod, snapshot, plugins);
  const podWide = verdicts[0]?.rejections.find(({ isPodWide }) => isPodWide);
  if (podWide !== undefined) return { problem: podWide.reasons[0], refused: {}, scores: {} };
  const refused = verdicts
    .filter(({ rejections }) => rejections.length > 0)
    .map(({ node, rejections }) => [node, Object.fromEntries(rejections.map(({ plugin, reasons }) => [plugin, reasons]))] as const);
  const feasible = verdicts.filter(({ rejections }) => rejections.length === 0);
  const scores = Object.keys(plainScores).map((plugin) => [
    plugin,
    Object.fromEntries(feasible.map((verdict) => [verdict.node, verdict.scores.get(plugin) ?? 0])),
  ]);
  return { refused: Object.fromEntries(refused), scores: Object.fromEntries(scores) };
}

export interface Comparison {
  readonly pod: corev1.Pod;
  readonly plain: Verdict;
  readonly own: Verdict;
  /** Where the scheduler puts the pod, and the nodes that score best by the plain rules. */
  readonly chosen: string | undefined;
  /** By what an equal pod before it had learned. */
  readonly isRanked: boolean;
  readonly best: readonly string[];
  /** What the scheduler records in its journal. */
  readonly report: CycleReport;
}

/** Places the waiting pods of a random cluster one after the other, as the scheduling loop does. */
export function comparePlacements(seed: number, plugins: readonly Plugin[]): Comparison[] {
  const cluster = randomCluster(seed);
  const random = new SeededRandom(seed);
  const ranking = new Ranking();
  const table = new NodeTable();
  const put = (pod: corev1.Pod): void => table.place(pod.metadata?.name ?? "", pod.spec?.nodeName ?? "", pod);
  for (const node of cluster.nodes) table.putNode(node);
  for (const pod of cluster.pods) put(pod);
  const placed: corev1.Pod[] = [];
  return cluster.waiting.map((pod) => {
    const { nodes, families, nodeStats } = table;
    const snapshot = { ...snapshotOfRaw(cluster, []), nodes, families, nodeStats, changes: table };
    const plain = plainVerdict(pod, situationOf(cluster, placed), plugins);
    const own = ownVerdict(pod, snapshot, plugins);
    const about = placePod(pod);
    const ranked = ranking.choose(about, snapshot, plugins, random);
    const decision = schedulePod(about, snapshot, plugins, { random, startOffset: random.below(cluster.nodes.length) });
    const chosen = ranked?.name ?? (decision.outcome === "placed" ? decision.node : undefined);
    const filtered = filterNodes(about, snapshot, plugins, 0);
    const columns: PluginScores[] = [];
    chooseNode(about, filtered.feasible, snapshot, plugins, new SeededRandom(seed), undefined, columns);
    const report = ranked === undefined ? reportCycle(filtered, columns, chosen) : ranking.report(ranked.name);
    if (chosen !== undefined) {
      placed.push({ ...pod, spec: { containers: [], ...pod.spec, nodeName: chosen } });
      put(placed.at(-1) as corev1.Pod);
    }
    return { pod, plain, own, chosen, report, isRanked: ranked !== undefined, best: bestOf(plain, cluster) };
  });
}

function bestOf({ problem, refused, scores }: Verdict, { nodes }: RawCluster): string[] {
  if (problem !== undefined) return [];
  const names = nodes.map(({ metadata }) => metadata?.name ?? "").filter((name) => refused[name] === undefined);
  const total = (name: string): number => Object.values(scores).reduce((sum, byNode) => sum + (byNode[name] ?? 0), 0);
  const most = Math.max(...names.map(total));
  return names.filter((name) => total(name) === most);
}

// The scheduler's scores a second time; see plain-rules.ts. Each gives 0 to 100 by node, before the plugin's weight.
import type { corev1 } from "@lenj/proto/k8s";
import { admitsNode, amount, countsForSpread, isMeant, isTolerated, need, required, type Situation, spreadCount } from "./plain-rules.js";

type Scorer = (pod: corev1.Pod, nodes: readonly corev1.Node[], now: Situation) => readonly number[];

const labelOf = ({ metadata }: corev1.Node, key: string | undefined): string | undefined => metadata?.labels?.[key ?? ""];
const hostname = "kubernetes.io/hostname";
const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

export const plainScores: Readonly<Record<string, Scorer>> = {
  TaintToleration: (pod, nodes) => {
    const counts = nodes.map(
      ({ spec }) => (spec?.taints ?? []).filter((taint) => taint.effect === "PreferNoSchedule" && !isTolerated(pod, taint)).length,
    );
    const most = Math.max(...counts);
    return counts.map((count) => (most === 0 ? 100 : 100 - Math.trunc((count * 100) / most)));
  },
  NodeAffinity: (pod, nodes) => {
    const terms = pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const sums = nodes.map((node) =>
      sum(terms.filter(({ preference }) => preference && admitsNode(preference, node)).map((one) => one.weight ?? 0)),
    );
    const most = Math.max(...sums);
    return sums.map((one) => (most === 0 ? 0 : Math.trunc((one * 100) / most)));
  },
  NodeResourcesFit: (pod, nodes, now) =>
    nodes.map((node) => {
      const share = (resource: string, missing: number): number => {
        const offer = Math.round(amount(node.status?.allocatable?.[resource]) * 1000);
        const used = sum([...now.podsOn(node.metadata?.name ?? ""), pod].map((one) => Math.round(need(one, resource, missing) * 1000)));
        return used > offer ? 0 : Math.trunc(((offer - used) * 100) / offer);
      };
      return Math.trunc((share("cpu", 0.1) + share("memory", 200 * 2 ** 20)) / 2);
    }),
  NodeResourcesBalancedAllocation: (pod, nodes, now) =>
    nodes.map((node) => {
      if (need(pod, "cpu") === 0 && need(pod, "memory") === 0) return 0;
      const there = now.podsOn(node.metadata?.name ?? "");
      const [before, after] = [there, [...there, pod]].map((pods) => {
        const [cpu, memory] = ["cpu", "memory"].map((resource) => {
          const used = sum(pods.map((one) => Math.round(need(one, resource) * 1000)));
          return Math.min(1, used / Math.round(amount(node.status?.allocatable?.[resource]) * 1000));
        }) as [number, number];
        return Math.trunc((1 - Math.abs((cpu - memory) / 2)) * 100);
      }) as [number, number];
      return 50 + Math.trunc((50 + after - before) / 2);
    }),
  ImageLocality: (pod, nodes, { cluster }) => {
    const images = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].map(({ image = "" }) =>
      image.includes(":") ? image : `${image}:latest`,
    );
    const bytesOn = (node: corev1.Node, image: string): number =>
      node.status?.images?.find(({ names }) => names?.includes(image))?.sizeBytes ?? 0;
    return nodes.map((node) => {
      const found = images.map((image) => {
        const share = cluster.nodes.filter((other) => bytesOn(other, image) > 0).length / cluster.nodes.length;
        return Math.trunc(bytesOn(node, image) * share);
      });
      const [least, most] = [23 * 2 ** 20, 1000 * 2 ** 20 * images.length];
      return Math.trunc((100 * (Math.min(most, Math.max(least, sum(found))) - least)) / (most - least));
    });
  },
  InterPodAffinity: (pod, nodes, now) => {
    const { cluster } = now;
    const soft = (one: corev1.Pod): { term: corev1.PodAffinityTerm; weight: number }[] =>
      (
        [
          ["podAffinity", 1],
          ["podAntiAffinity", -1],
        ] as const
      ).flatMap(([kind, sign]) =>
        (one.spec?.affinity?.[kind]?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ weight, podAffinityTerm }) => ({
          term: podAffinityTerm as corev1.PodAffinityTerm,
          weight: sign * (weight ?? 0),
        })),
      );
    const hard = (one: corev1.Pod) => required(one.spec?.affinity?.podAffinity).map((term) => ({ term, weight: 1 }));
    const sums = nodes.map((node) => {
      let total = 0;
      for (const there of cluster.nodes)
        for (const other of now.podsOn(there.metadata?.name ?? "")) {
          const isNear = ({ topologyKey }: corev1.PodAffinityTerm): boolean =>
            labelOf(node, topologyKey) !== undefined && labelOf(node, topologyKey) === labelOf(there, topologyKey);
          for (const { term, weight } of soft(pod)) if (isNear(term) && isMeant(term, pod, other, cluster)) total += weight;
          for (const { term, weight } of [...soft(other), ...hard(other)])
            if (isNear(term) && isMeant(term, other, pod, cluster)) total += weight;
        }
      return total;
    });
    const [least, most] = [Math.min(...sums), Math.max(...sums)];
    return sums.map((one) => (most === least ? 0 : Math.trunc(100 * ((one - least) / (most - least)))));
  },
  PodTopologySpread: (pod, nodes, now) => {
    const constraints = (pod.spec?.topologySpreadConstraints ?? []).filter(
      ({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway",
    );
    if (constraints.length === 0) return nodes.map(() => 0);
    const isComplete = (node: corev1.Node): boolean => constraints.every(({ topologyKey }) => labelOf(node, topologyKey) !== undefined);
    const counted = nodes.filter(isComplete);
    const sums = nodes.map((node) => {
      if (!isComplete(node)) return undefined;
      const parts = constraints.map((constraint) => {
        const { topologyKey, maxSkew = 1 } = constraint;
        const isHost = topologyKey === hostname;
        const domains = isHost ? counted.length : new Set(counted.map((other) => labelOf(other, topologyKey))).size;
        const neighbours = isHost
          ? [node]
          : now.cluster.nodes.filter(
              (other) =>
                isComplete(other) && countsForSpread(pod, constraint, other) && labelOf(other, topologyKey) === labelOf(node, topologyKey),
            );
        return sum(neighbours.map((other) => spreadCount(pod, constraint, other, now))) * Math.log(domains + 2) + maxSkew - 1;
      });
      return Math.round(sum(parts));
    });
    const known = sums.filter((one) => one !== undefined);
    const [least, most] = [Math.min(...known), Math.max(0, ...known)];
    return sums.map((one) => (one === undefined ? 0 : most === 0 ? 100 : Math.trunc((100 * (most + least - one)) / most)));
  },
};

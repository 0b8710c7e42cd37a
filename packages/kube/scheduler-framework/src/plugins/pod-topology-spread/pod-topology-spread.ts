// Keeps the pods of a selection evenly over the values of a node label (host names, zones).
// Upstream: plugins/podtopologyspread, KEP-895. minDomains, matchLabelKeys and the node inclusion policies are honoured.
import type { corev1 } from "@lenj/proto/k8s";
import type { HintView } from "../../core/cluster-events.js";
import { type Plugin, scoreMax } from "../../core/framework.js";
import type { NodeInfo } from "../../core/node-snapshot.js";
import { Tally } from "../../core/pod-families.js";
import {
  type Constraint,
  compileConstraints,
  countByNode,
  countDomains,
  countsPod,
  systemDefaults,
  withOwnSelector,
} from "./constraints.js";
import { spreadHints } from "./hints.js";

interface HardConstraint extends Constraint {
  /** Pods of the selection in each domain that the pod may use. */
  readonly tally: Tally;
  readonly domains: number;
  /** How many there are at least everywhere. */
  readonly least: number;
}

interface SoftConstraint extends Constraint {
  readonly counts: ReadonlyMap<string, number>;
  /** More domains dilute a constraint; this makes up for it. */
  readonly weight: number;
}

type When = NonNullable<corev1.TopologySpreadConstraint["whenUnsatisfiable"]>;

interface ScoreState {
  readonly constraints: readonly SoftConstraint[];
  /** Nodes without all of the labels come last; where the constraints are only defaults, a label may be missing. */
  readonly needsAll: boolean;
}

type State = readonly HardConstraint[] | ScoreState;

export const podTopologySpread = createPodTopologySpread(systemDefaults);

/** `defaults`: for pods that have no constraints of their own. */
export function createPodTopologySpread(defaults: readonly corev1.TopologySpreadConstraint[]): Plugin<State> {
  // Nodes may lack labels that nobody asked for.
  const isLenient = defaults === systemDefaults;
  const constraintsOf = (pod: corev1.Pod, view: HintView, when: When): readonly corev1.TopologySpreadConstraint[] => {
    const own = pod.spec?.topologySpreadConstraints ?? [];
    const wanted = (own.length > 0 ? own : defaults).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === when);
    return own.length > 0 ? wanted : withOwnSelector(wanted, pod, view);
  };
  const hardConstraintsOf = (pod: corev1.Pod, view: HintView): Constraint[] =>
    compileConstraints(pod, constraintsOf(pod, view, "DoNotSchedule"));
  return {
    name: "PodTopologySpread",
    weight: 2,
    wakesOn: spreadHints(hardConstraintsOf),
    preFilter: (pod, snapshot) => {
      const constraints = hardConstraintsOf(pod.pod, snapshot);
      if (constraints.length === 0) return "skip";
      const keys = constraints.map(({ topologyKey }) => topologyKey);
      return constraints.map((constraint) => {
        const { counts, domains } = countDomains(pod.pod, constraint, keys, snapshot);
        return withLeast(constraint, new Tally(constraint.topologyKey, counts), domains);
      });
    },
    suppose: (state, { pod }, other, node, sign) => {
      const constraints = state as readonly HardConstraint[];
      const keys = constraints.map(({ topologyKey }) => topologyKey);
      return constraints.map((constraint) => {
        const value = node.labels[constraint.topologyKey];
        if (value === undefined || !countsPod(pod, constraint, keys, node, other)) return constraint;
        return withLeast(constraint, constraint.tally.with(value, sign), constraint.domains);
      });
    },
    filter: ({ pod }, node, state) => {
      for (const { topologyKey, selector, tally, least, maxSkew } of state as readonly HardConstraint[]) {
        const value = node.labels[topologyKey];
        if (value === undefined)
          return { isResolvable: false, reasons: ["node(s) didn't match pod topology spread constraints (missing required label)"] };
        const self = selector.matches(pod.metadata?.labels ?? {}) ? 1 : 0;
        if (tally.get(value) + self - least > maxSkew)
          return { isResolvable: true, reasons: ["node(s) didn't match pod topology spread constraints"] };
      }
      return undefined;
    },
    preScore: (pod, nodes, snapshot) => {
      const needsAll = !isLenient || (pod.pod.spec?.topologySpreadConstraints ?? []).length > 0;
      const wanted = constraintsOf(pod.pod, snapshot, "ScheduleAnyway");
      if (wanted.length === 0) return "skip";
      const constraints = compileConstraints(pod.pod, wanted);
      const keys = constraints.map(({ topologyKey }) => topologyKey);
      const counted = needsAll ? nodes.filter(({ labels }) => hasAll(labels, keys)) : nodes;
      return {
        needsAll,
        constraints: constraints.map((constraint) => {
          const { topologyKey } = constraint;
          // For scores, each node is a host of its own, even if nodes share the label's value.
          if (topologyKey === hostname)
            return { ...constraint, counts: countByNode(pod.pod, constraint, snapshot), weight: Math.log(counted.length + 2) };
          const { counts } = countDomains(pod.pod, constraint, needsAll ? keys : [], snapshot);
          const domains = new Set(counted.map(({ labels }) => labels[topologyKey] ?? "")).size;
          return { ...constraint, counts, weight: Math.log(domains + 2) };
        }),
      };
    },
    score: (_pod, { name, labels }, state) => {
      const { constraints, needsAll } = state as ScoreState;
      let score = 0;
      for (const { topologyKey, counts, maxSkew, weight } of constraints) {
        const value = labels[topologyKey];
        if (value !== undefined) score += (counts.get(topologyKey === hostname ? name : value) ?? 0) * weight + (maxSkew - 1);
        else if (needsAll) return ignored;
      }
      return Math.round(score);
    },
    normalize: (scores) => {
      let [least, most] = [Number.POSITIVE_INFINITY, 0];
      for (const score of scores) if (score !== ignored) [least, most] = [Math.min(least, score), Math.max(most, score)];
      return scores.map((score) => {
        if (score === ignored) return 0;
        return most === 0 ? scoreMax : Math.floor((scoreMax * (most + least - score)) / most);
      });
    },
  };
}

const hostname = "kubernetes.io/hostname";
const ignored = -1;

const hasAll = (labels: NodeInfo["labels"], keys: readonly string[]): boolean => keys.every((key) => labels[key] !== undefined);

function withLeast(constraint: Constraint, tally: Tally, domains: number): HardConstraint {
  return { ...constraint, tally, domains, least: domains < constraint.minDomains ? 0 : tally.leastOf(domains) };
}

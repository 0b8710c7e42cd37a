// Pods that want to be near, or far from, other pods.
// Upstream: plugins/interpodaffinity. Terms of pods already placed count too: their required anti-affinity, and all their
// preferences.

import { getOrInsert } from "@lenj/base";
import { fieldsOf } from "../../config/configuration-fields.js";
import { type Plugin, scoreMax } from "../../core/framework.js";
import { familiesIn, type NodeInfo, type NodeSnapshot, type PlacedPod } from "../../core/node-snapshot.js";
import { sumCounts, Tally } from "../../core/pod-families.js";
import { affinityHints } from "./hints.js";
import { type Term, termsOf, termsOfFamily } from "./terms.js";

interface FilterState {
  readonly near: readonly Term[];
  readonly far: readonly Term[];
  /** By term: where pods are that all near terms match. */
  readonly company: readonly Tally[];
  /** By term: where pods are that the pod must keep away from. */
  readonly forbidden: readonly Tally[];
  /** Where pods are that keep the pod away. */
  readonly repelled: readonly Tally[];
  /** The pod is one that it wants to be near to. */
  readonly isOwnCompany: boolean;
}

type ScoreState = ReadonlyMap<string, ReadonlyMap<string, number>>;

export const interPodAffinity: Plugin<FilterState | ScoreState> = {
  name: "InterPodAffinity",
  weight: 2,
  wakesOn: affinityHints,
  preFilter: (pod, snapshot) => {
    const { near, far } = termsOf(pod.pod);
    const repelled = repelledTallies(pod, snapshot);
    if (near.length === 0 && far.length === 0 && repelled.length === 0) return "skip";
    const isOwnCompany = near.every((term) => term.matches(pod.pod, snapshot));
    const company = placesOf(near, snapshot, (other) => near.every((term) => term.matches(other.pod, snapshot)));
    const forbidden = far.flatMap((term) => placesOf([term], snapshot, (other) => term.matches(other.pod, snapshot)));
    return { near, far, company, forbidden, repelled, isOwnCompany };
  },
  suppose: (state, { pod }, other, node, sign, snapshot) => {
    const { near, far, company, forbidden, repelled, ...rest } = state as FilterState;
    const shift = (tally: Tally): Tally => {
      const value = node.labels[tally.key];
      return value === undefined ? tally : tally.with(value, sign);
    };
    const isCompany = near.length > 0 && near.every((term) => term.matches(other.pod, snapshot));
    const against = termsOf(other.pod).far.filter((term) => term.matches(pod, snapshot));
    return {
      near,
      far,
      ...rest,
      company: isCompany ? company.map(shift) : company,
      forbidden: forbidden.map((tally, position) => (far[position]?.matches(other.pod, snapshot) ? shift(tally) : tally)),
      repelled: [...repelled, ...against.map(({ topologyKey }) => shift(new Tally(topologyKey, new Map())))],
    };
  },
  filter: (_pod, node, state) => {
    const known = state as FilterState;
    if (!isNearEnough(node, known)) return { isResolvable: false, reasons: ["node(s) didn't match pod affinity rules"] };
    if (known.forbidden.some((tally) => isAmong(node, tally)))
      return { isResolvable: true, reasons: ["node(s) didn't match pod anti-affinity rules"] };
    return isRepelled(node, known.repelled)
      ? { isResolvable: true, reasons: ["node(s) didn't satisfy existing pods anti-affinity rules"] }
      : undefined;
  },
  preScore: (pod, _nodes, snapshot) => weighNeighbours(pod, snapshot, 1),
  score: (_pod, { labels }, state) => {
    let sum = 0;
    for (const [key, weights] of state as ScoreState) {
      const value = labels[key];
      if (value !== undefined) sum += weights.get(value) ?? 0;
    }
    return sum;
  },
  normalize: (scores) => {
    let [least, most] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
    for (const score of scores) [least, most] = [Math.min(least, score), Math.max(most, score)];
    return scores.map((score) => (most === least ? 0 : Math.floor(scoreMax * ((score - least) / (most - least)))));
  },
};

/** From InterPodAffinityArgs of the configuration file. */
export function parseInterPodAffinity(args: unknown, path: string): Plugin {
  const known = ["apiVersion", "kind", "hardPodAffinityWeight", "ignorePreferredTermsOfExistingPods"];
  const { hardPodAffinityWeight: weight = 1, ignorePreferredTermsOfExistingPods: isDeaf } = fieldsOf(args, path, known);
  if (typeof weight !== "number" || !(weight >= 0 && weight <= 100))
    throw new Error(`${path}.hardPodAffinityWeight: not in valid range [0, 100]`);
  const configured: Plugin<FilterState | ScoreState> = {
    ...interPodAffinity,
    preScore: (pod, _nodes, snapshot) =>
      isDeaf === true && termsOf(pod.pod).preferred.length === 0 ? "skip" : weighNeighbours(pod, snapshot, weight),
  };
  return configured as Plugin;
}

/** The first pod of a group that wants to be near itself has nobody to be near to: any node with the keys will do. */
function isNearEnough({ labels }: NodeInfo, { near, company, isOwnCompany }: FilterState): boolean {
  let hasCompany = true;
  for (const [position, { topologyKey }] of near.entries()) {
    const value = labels[topologyKey];
    if (value === undefined) return false;
    hasCompany &&= (company[position] as Tally).get(value) > 0;
  }
  return hasCompany || (isOwnCompany && company.every(({ isEmpty }) => isEmpty));
}

function isAmong({ labels }: NodeInfo, tally: Tally): boolean {
  const value = labels[tally.key];
  return value !== undefined && tally.get(value) > 0;
}

/** Of several tallies for one label the sum counts: a pod that is supposed to be gone takes one of another tally away. */
function isRepelled(node: NodeInfo, tallies: readonly Tally[]): boolean {
  if (!tallies.some((tally) => isAmong(node, tally))) return false;
  return tallies.some(({ key }) => {
    const value = node.labels[key];
    return value !== undefined && tallies.reduce((sum, tally) => sum + (tally.key === key ? tally.get(value) : 0), 0) > 0;
  });
}

/** By term: the pods that `isMeant`, by the value of the term's key. */
function placesOf(terms: readonly Term[], snapshot: NodeSnapshot, isMeant: (other: { pod: PlacedPod["pod"] }) => boolean): Tally[] {
  if (terms.length === 0) return [];
  const families = [...familiesIn(snapshot).all()].filter(({ example }) => isMeant({ pod: example }));
  return terms.map(({ topologyKey }) => new Tally(topologyKey, sumCounts(families.map((family) => family.domains(topologyKey)))));
}

function repelledTallies({ pod }: PlacedPod, snapshot: NodeSnapshot): Tally[] {
  const tallies: Tally[] = [];
  for (const family of familiesIn(snapshot).withAffinity)
    for (const term of termsOfFamily(family).far)
      if (term.matches(pod, snapshot)) tallies.push(new Tally(term.topologyKey, family.domains(term.topologyKey)));
  return tallies;
}

/** What being beside each value of each label is worth. `hardWeight`: to pods that are placed and require the company of this one. */
function weighNeighbours({ pod }: PlacedPod, snapshot: NodeSnapshot, hardWeight: number): ScoreState | "skip" {
  const weights = new Map<string, Map<string, number>>();
  const add = ({ topologyKey, weight }: Pick<Term, "topologyKey" | "weight">, counts: ReadonlyMap<string, number>): void => {
    const own = getOrInsert(weights, topologyKey, () => new Map());
    for (const [value, count] of counts) own.set(value, (own.get(value) ?? 0) + weight * count);
  };
  const { preferred } = termsOf(pod);
  const families = familiesIn(snapshot);
  // A pod without preferences of its own is only the object of others'.
  for (const family of preferred.length === 0 ? [] : families.all())
    for (const term of preferred) if (term.matches(family.example, snapshot)) add(term, family.domains(term.topologyKey));
  for (const family of families.withAffinity) {
    const { near, preferred: theirs } = termsOfFamily(family);
    for (const term of hardWeight === 0 ? [] : near)
      if (term.matches(pod, snapshot)) add({ topologyKey: term.topologyKey, weight: hardWeight }, family.domains(term.topologyKey));
    for (const term of theirs) if (term.matches(pod, snapshot)) add(term, family.domains(term.topologyKey));
  }
  return weights.size === 0 ? "skip" : weights;
}

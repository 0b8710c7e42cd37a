// From NetworkPolicies to the rules that hold one node's pods to them. Pure.
//
// Every policy has a chain for each direction that accepts what it allows. A pod that policies select has a chain that asks all of theirs and
// drops the rest; a pod that none selects has none. Around them lie the tiers of ClusterNetworkPolicies: a chain for each set of them that
// pods have in common, asked before, and instead where no NetworkPolicy selects the pod. Egress and ingress are judged one after the other, so both sides must allow a connection.
// A pod may run before its status names its address. So addresses of the node's range that belong to no known pod are held back, in each
// direction that any policy speaks of.
// Source: kubernetes NetworkPolicy API (networking/v1); KEP-2079 (port ranges).

import { compileLabelSelector } from "@lenj/apimachinery";
import { compareStrings, formatIP, parseIP, parseIPRange } from "@lenj/base";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import { familyOf, type IPFamily, nameOfAddress, wordsOf } from "../ip-family.js";
import { inStandardForm, rangesWithout } from "../ip-ranges.js";
import { inRuleSizedParts, type TableContent } from "../nft-table.js";
import { type ClusterNetworkPolicy, type Direction, policiesOf, type Tier, type TierRule, tierRules } from "./cluster-policy.js";
import { addressOf, hasOwnAddress, portNamed } from "./policy-pods.js";
import type { SystemPeer } from "./system-peers.js";

export const directions: readonly Direction[] = ["ingress", "egress"];

export interface PolicyInput {
  readonly policies: readonly networkingv1.NetworkPolicy[];
  readonly clusterPolicies?: readonly ClusterNetworkPolicy[];
  readonly namespaces: readonly corev1.Namespace[];
  /** Of the whole cluster. */
  readonly pods: readonly corev1.Pod[];
  readonly systemPeers?: readonly SystemPeer[];
  readonly nodeName: string;
  /** From which the node's pods have their addresses. */
  readonly podRanges?: readonly string[];
  /** Of the packets that the rules are for; default: IPv4. */
  readonly family?: IPFamily;
}

type Rule = Pick<TierRule, "peers" | "ports">;

export function planPolicies(input: PolicyInput): TableContent {
  const { family = "IPv4" } = input;
  const { ip } = wordsOf[family];
  const chains = new Map<string, readonly string[]>();
  const elements = new Map<string, Set<string>>(directions.map((direction) => [podsOf(direction), new Set<string>()]));
  // A coredns system pod has the address of a system peer, and must not count twice.
  const outside = new Set(input.systemPeers?.map(({ pod }) => addressOf(pod, family)));
  const pods = input.pods.filter((pod) => hasOwnAddress(pod, family) && !outside.has(addressOf(pod, family)));
  const own = pods.filter((pod) => pod.spec?.nodeName === input.nodeName);
  // System peers are behind no node, so each node holds their traffic with its own pods to their policies. A range of addresses is a peer only.
  const system = (input.systemPeers ?? []).map(({ pod }) => pod).filter((pod) => parseIP(addressOf(pod, family)) !== undefined);
  const local = [...own, ...system];
  const asked = new Map<string, string[]>();
  for (const policy of [...input.policies].sort((a, b) => compareStrings(keyOf(a), keyOf(b)))) {
    const selector = compileLabelSelector(policy.spec?.podSelector ?? {});
    const selected = local.filter(
      (pod) => pod.metadata?.namespace === policy.metadata?.namespace && selector.matches(pod.metadata?.labels),
    );
    if (selected.length === 0) continue;
    for (const direction of directions.filter((candidate) => concerns(policy, candidate))) {
      const chain = `${direction}-${policy.metadata?.uid ?? `${policy.metadata?.namespace}-${policy.metadata?.name}`}`;
      const matcher = new PeerMatcher(direction, policy.metadata?.namespace ?? "", { ...input, pods });
      chains.set(
        chain,
        rulesOf(policy, direction).flatMap((rule) => matcher.accepting(rule, selected)),
      );
      for (const pod of selected) {
        const key = `${direction} ${addressOf(pod, family)}`;
        asked.set(key, [...(asked.get(key) ?? []), `jump ${chain}`]);
      }
    }
  }
  const tiers = new Tiers({ ...input, pods }, local, chains);
  for (const direction of directions) {
    for (const pod of local) {
      const address = addressOf(pod, family);
      const jumps = asked.get(`${direction} ${address}`);
      const rules = [
        ...tiers.jumpOf(pod, "Admin", direction),
        ...(jumps === undefined ? tiers.jumpOf(pod, "Baseline", direction) : [...jumps, "drop"]),
      ];
      if (rules.length === 0) continue;
      const chain = `${direction}-of-${nameOfAddress(address)}`;
      // A pod reaches itself through its own Service, whatever policies say.
      const self = direction === "ingress" ? "saddr" : "daddr";
      const exempt = [address, ...(system.includes(pod) ? unusedAddressesOf(input) : [])];
      chains.set(chain, [...exempt.map((one) => `${ip} ${self} ${one} accept`), ...rules]);
      elements.get(podsOf(direction))?.add(`${address} : jump ${chain}`);
    }
  }
  return { chains, affinitySets: new Map(), elements: new Map([...elements, ...planNewcomers(input, own)]) };
}

/** No pod gets a range's network address. A lab's health check sends its query from there. */
const unusedAddressesOf = ({ family = "IPv4", podRanges = [] }: PolicyInput): string[] =>
  podRanges.filter((range) => familyOf(range) === family).map((range) => formatIP(parseIPRange(range).first, family));

function planNewcomers(input: PolicyInput, local: readonly corev1.Pod[]): [string, ReadonlySet<string>][] {
  const { family = "IPv4", podRanges = [], policies, clusterPolicies = [] } = input;
  const ranges = podRanges.filter((range) => familyOf(range) === family);
  const held = directions.filter(
    (direction) =>
      policies.some((policy) => concerns(policy, direction)) || clusterPolicies.some(({ spec }) => (spec[direction] ?? []).length > 0),
  );
  if (ranges.length === 0 || held.length === 0) return [];
  return [
    [knownPods, new Set([...unusedAddressesOf(input), ...local.map((pod) => addressOf(pod, family))])],
    ...held.map((direction): [string, ReadonlySet<string>] => [heldRangesOf(direction), new Set(ranges)]),
  ];
}

/** Whether there is nothing to hold anybody to. */
export const isEmptyPlan = ({ chains, elements }: TableContent): boolean => chains.size === 0 && !elements.has(knownPods);

/** Name of the set of the addresses of the node's pods. */
export const knownPods = "known-pods";

/** Name of the set of ranges in which only known pods may talk. */
export const heldRangesOf = (direction: Direction): string => `${direction}-held`;

/** Name of the map from a pod's address to its chain. */
export const podsOf = (direction: Direction): string => `${direction}-pods`;

const keyOf = ({ metadata }: networkingv1.NetworkPolicy): string => `${metadata?.namespace}/${metadata?.name}`;

function concerns({ spec }: networkingv1.NetworkPolicy, direction: Direction): boolean {
  return (spec?.policyTypes ?? []).some((type) => type.toLowerCase() === direction);
}

function rulesOf({ spec }: networkingv1.NetworkPolicy, direction: Direction): Rule[] {
  return direction === "ingress"
    ? (spec?.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }))
    : (spec?.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));
}

/** Chains of ClusterNetworkPolicies, one for all pods that the same ones select. */
class Tiers {
  constructor(
    readonly input: PolicyInput,
    readonly local: readonly corev1.Pod[],
    readonly chains: Map<string, readonly string[]>,
  ) {}

  /** The rule that asks them; none: no such policy selects the pod. */
  jumpOf(pod: corev1.Pod, tier: Tier, direction: Direction): string[] {
    const { clusterPolicies = [], namespaces } = this.input;
    const of = (one: corev1.Pod): ClusterNetworkPolicy[] => policiesOf(one, { policies: clusterPolicies, tier, direction, namespaces });
    const policies = clusterPolicies.length === 0 ? [] : of(pod);
    if (policies.length === 0) return [];
    const nameOf = (set: readonly ClusterNetworkPolicy[]): string => set.map(({ metadata }) => metadata?.uid ?? metadata?.name).join(" ");
    const chain = `${direction}-${tier.toLowerCase()}-${shortNameOf(nameOf(policies))}`;
    if (!this.chains.has(chain)) {
      const selected = this.local.filter((other) => nameOf(of(other)) === nameOf(policies));
      const matcher = new PeerMatcher(direction, "", this.input);
      const rules = policies.flatMap((policy) => tierRules(policy, direction));
      this.chains.set(
        chain,
        rules.flatMap((rule) => matcher.accepting(rule, selected, rule.verdict)),
      );
    }
    return [`jump ${chain}`];
  }
}

/** The kernel's names have their limits. FNV-1a. */
function shortNameOf(text: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(text)) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16);
}

class PeerMatcher {
  readonly #family: IPFamily;
  /** The header with the peer's address. */
  readonly #match: string;
  readonly #systemPeers: readonly SystemPeer[];
  /** Pods and system peers. */
  readonly #everyone: readonly corev1.Pod[];

  constructor(
    readonly direction: Direction,
    readonly namespace: string,
    readonly input: PolicyInput,
  ) {
    this.#family = input.family ?? "IPv4";
    this.#match = `${wordsOf[this.#family].ip} ${direction === "ingress" ? "saddr" : "daddr"}`;
    this.#systemPeers = (input.systemPeers ?? []).filter(({ pod }) => hasOwnAddress(pod, this.#family));
    this.#everyone = [...input.pods, ...this.#systemPeers.map(({ pod }) => pod)];
  }

  /** One rule of the kernel for each pair of a peer and a port: what one allows needs both. */
  accepting({ peers, ports }: Rule, selected: readonly corev1.Pod[], verdict = "accept"): string[] {
    const peerMatches = peers.length === 0 ? [{ match: "", pods: this.#everyone }] : peers.flatMap((peer) => this.#peer(peer));
    return peerMatches.flatMap(({ match, pods }) => {
      // A port's name means the number that it has in the pod that is connected to.
      const targets = this.direction === "ingress" ? selected : pods;
      const portMatches = ports.length === 0 ? [""] : ports.flatMap((port) => portMatch(port, targets, this.#family));
      return portMatches.map((port) => [match, port, verdict].filter((part) => part !== "").join(" "));
    });
  }

  #peer({ ipBlock, podSelector, namespaceSelector }: networkingv1.NetworkPolicyPeer): { match: string; pods: readonly corev1.Pod[] }[] {
    if (ipBlock !== undefined) {
      const [cidr = "", ...except] = [ipBlock.cidr ?? "", ...(ipBlock.except ?? [])].map(inStandardForm);
      if (familyOf(cidr) !== this.#family) return [];
      if (inRuleSizedParts(except).length > 1) return this.#anyOf(rangesWithout(cidr, except), this.#everyone);
      const not = except.length === 0 ? "" : ` ${this.#match} != { ${except.join(", ")} }`;
      return [{ match: `${this.#match} ${cidr}${not}`, pods: this.#everyone }];
    }
    const namespaces = this.#namespaces(namespaceSelector);
    const selector = compileLabelSelector(podSelector ?? {});
    const pods = [
      ...this.input.pods.filter(({ metadata }) => namespaces.has(metadata?.namespace ?? "")),
      ...this.#systemPeers.filter((peer) => this.#isInNamespaces(peer, namespaceSelector)).map(({ pod }) => pod),
    ].filter(({ metadata }) => selector.matches(metadata?.labels));
    return this.#anyOf(pods.map((pod) => addressOf(pod, this.#family)).sort(), pods);
  }

  #anyOf(addresses: readonly string[], pods: readonly corev1.Pod[]): { match: string; pods: readonly corev1.Pod[] }[] {
    return inRuleSizedParts(addresses).map((part) => ({ match: `${this.#match} { ${part.join(", ")} }`, pods }));
  }

  #isInNamespaces({ pod, namespaceLabels }: SystemPeer, selector: networkingv1.NetworkPolicyPeer["namespaceSelector"]): boolean {
    if (selector === undefined) return pod.metadata?.namespace === this.namespace;
    const namespace = this.input.namespaces.find(({ metadata }) => metadata?.name === pod.metadata?.namespace);
    return compileLabelSelector(selector).matches({ ...namespaceLabels, ...namespace?.metadata?.labels });
  }

  #namespaces(selector: networkingv1.NetworkPolicyPeer["namespaceSelector"]): ReadonlySet<string> {
    if (selector === undefined) return new Set([this.namespace]);
    const compiled = compileLabelSelector(selector);
    return new Set(this.input.namespaces.flatMap(({ metadata }) => (compiled.matches(metadata?.labels) ? [metadata?.name ?? ""] : [])));
  }
}

function portMatch(
  { protocol = "TCP", port, endPort }: networkingv1.NetworkPolicyPort,
  targets: readonly corev1.Pod[],
  family: IPFamily,
): string[] {
  const name = protocol.toLowerCase();
  if (port === undefined) return [`meta l4proto ${name}`];
  if (typeof port === "number") return [`${name} dport ${endPort === undefined ? port : `${port}-${endPort}`}`];
  const { ip } = wordsOf[family];
  const found = targets.flatMap((pod) => {
    const number = portNamed(pod, port, protocol);
    return number === undefined ? [] : [{ address: addressOf(pod, family), number }];
  });
  // Older kernels take no ranges in a set of pairs.
  const ranges = found.filter(({ address }) => address.includes("/"));
  const pairs = found.filter(({ address }) => !address.includes("/")).map(({ address, number }) => `${address} . ${number}`);
  return [
    ...inRuleSizedParts(pairs.sort()).map((part) => `${ip} daddr . ${name} dport { ${part.join(", ")} }`),
    ...ranges.map(({ address, number }) => `${ip} daddr ${address} ${name} dport ${number}`),
  ];
}

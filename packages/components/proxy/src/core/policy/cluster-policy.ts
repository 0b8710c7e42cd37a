// ClusterNetworkPolicies: what administrators decide before NetworkPolicies are asked, and where none was. Pure.
// Source: policy.networking.k8s.io/v1alpha2 (github.com/kubernetes-sigs/network-policy-api).
import { compileLabelSelector, type LabelSelector } from "@lenj/apimachinery";
import type { corev1, metav1, networkingv1 } from "@lenj/proto/k8s";

interface NamespacedPods {
  readonly namespaceSelector?: LabelSelector;
  readonly podSelector?: LabelSelector;
}

/** Exactly one field is set. */
interface ClusterPeer {
  readonly namespaces?: LabelSelector;
  readonly pods?: NamespacedPods;
  /** Of egress alone. */
  readonly networks?: readonly string[];
}

interface ProtocolPorts {
  readonly destinationPort?: { readonly number?: number; readonly range?: { readonly start: number; readonly end: number } };
}

interface ClusterRule {
  readonly action: "Accept" | "Deny" | "Pass";
  readonly from?: readonly ClusterPeer[];
  readonly to?: readonly ClusterPeer[];
  readonly protocols?: readonly {
    readonly tcp?: ProtocolPorts;
    readonly udp?: ProtocolPorts;
    readonly sctp?: ProtocolPorts;
    readonly destinationNamedPort?: string;
  }[];
}

export type Tier = "Admin" | "Baseline";

export interface ClusterNetworkPolicy {
  readonly metadata?: metav1.ObjectMeta;
  readonly spec: {
    readonly tier: Tier;
    readonly priority: number;
    readonly subject: Pick<ClusterPeer, "namespaces" | "pods">;
    readonly ingress?: readonly ClusterRule[];
    readonly egress?: readonly ClusterRule[];
  };
}

/** As a NetworkPolicy has them, with what becomes of a connection that matches: "return" leaves it to the next tier. */
export interface TierRule {
  readonly peers: readonly networkingv1.NetworkPolicyPeer[];
  readonly ports: readonly networkingv1.NetworkPolicyPort[];
  readonly verdict: "accept" | "drop" | "return";
}

/** Those of a tier that say something of the pod's connections in this direction, the ones that count first. */
export function policiesOf(
  pod: corev1.Pod,
  {
    policies,
    tier,
    direction,
    namespaces,
  }: {
    readonly policies: readonly ClusterNetworkPolicy[];
    readonly tier: Tier;
    readonly direction: Direction;
    readonly namespaces: readonly corev1.Namespace[];
  },
): ClusterNetworkPolicy[] {
  const namespace = namespaces.find(({ metadata }) => metadata?.name === pod.metadata?.namespace);
  return policies
    .filter(({ spec }) => spec.tier === tier && (spec[direction] ?? []).length > 0 && isSubject(pod, namespace, spec.subject))
    .sort((a, b) => a.spec.priority - b.spec.priority || ((a.metadata?.name ?? "") < (b.metadata?.name ?? "") ? -1 : 1));
}

function isSubject(pod: corev1.Pod, namespace: corev1.Namespace | undefined, { namespaces, pods }: ClusterPeer): boolean {
  const { namespaceSelector = {}, podSelector = {} } = pods ?? { namespaceSelector: namespaces };
  if (namespaces === undefined && pods === undefined) return false;
  return (
    compileLabelSelector(namespaceSelector).matches(namespace?.metadata?.labels) &&
    compileLabelSelector(podSelector).matches(pod.metadata?.labels)
  );
}

const verdicts = { Accept: "accept", Deny: "drop", Pass: "return" } as const;

export function tierRules({ spec }: ClusterNetworkPolicy, direction: Direction): TierRule[] {
  return (spec[direction] ?? []).flatMap(({ action, from, to, protocols = [] }): TierRule[] => {
    const verdict = verdicts[action];
    const found = (from ?? to ?? []).map(peersOf);
    const peers = found.flatMap((peer) => peer ?? []);
    const ports = protocols.flatMap(portsOf);
    // A peer of a kind that is not known here: nobody is let in by it, and nobody gets past it.
    if (found.includes(undefined) && verdict !== "accept") return [{ peers: [], ports: [], verdict: "drop" }];
    return peers.length === 0 ? [] : [{ peers, ports, verdict }];
  });
}

function peersOf({ namespaces, pods, networks }: ClusterPeer): networkingv1.NetworkPolicyPeer[] | undefined {
  if (namespaces !== undefined) return [{ namespaceSelector: namespaces }] as networkingv1.NetworkPolicyPeer[];
  if (pods !== undefined)
    return [{ namespaceSelector: pods.namespaceSelector ?? {}, podSelector: pods.podSelector ?? {} }] as networkingv1.NetworkPolicyPeer[];
  return networks?.map((cidr) => ({ ipBlock: { cidr } }));
}

type Protocol = NonNullable<ClusterRule["protocols"]>[number];

function portsOf({ tcp, udp, sctp, destinationNamedPort }: Protocol): networkingv1.NetworkPolicyPort[] {
  const named = { TCP: tcp, UDP: udp, SCTP: sctp };
  if (destinationNamedPort !== undefined)
    return Object.keys(named).map((protocol) => ({ protocol, port: destinationNamedPort }) as networkingv1.NetworkPolicyPort);
  return Object.entries(named).flatMap(([protocol, ports]) => {
    if (ports === undefined) return [];
    const { number, range } = ports.destinationPort ?? {};
    if (number !== undefined) return [{ protocol, port: number } as networkingv1.NetworkPolicyPort];
    return [(range === undefined ? { protocol } : { protocol, port: range.start, endPort: range.end }) as networkingv1.NetworkPolicyPort];
  });
}

export type Direction = "ingress" | "egress";

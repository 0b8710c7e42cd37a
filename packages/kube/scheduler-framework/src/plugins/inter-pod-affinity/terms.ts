// What a pod wants of its neighbours, ready to be held against many pods.
import { compileLabelSelector, type Selector } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeSnapshot } from "../../core/node-snapshot.js";
import type { PodFamily } from "../../core/pod-families.js";

type Rules = corev1.PodAffinity | corev1.PodAntiAffinity | undefined;
type NamespaceLabels = Pick<NodeSnapshot, "namespaceLabels">;

export interface Term {
  readonly topologyKey: string;
  readonly weight: number;
  matches(pod: corev1.Pod, namespaces: NamespaceLabels): boolean;
}

export interface AffinityTerms {
  readonly near: readonly Term[];
  readonly far: readonly Term[];
  /** Preferences of both kinds; those against a neighbour weigh less than nothing. */
  readonly preferred: readonly Term[];
}

const termsByFamily = new WeakMap<PodFamily, AffinityTerms>();

export function termsOfFamily(family: PodFamily): AffinityTerms {
  return getOrInsert(termsByFamily, family, () => termsOf(family.example));
}

export function termsOf(pod: corev1.Pod): AffinityTerms {
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {};
  const weighed = (rules: Rules, sign: 1 | -1): Term[] =>
    (rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).flatMap(({ podAffinityTerm, weight = 0 }) =>
      podAffinityTerm === undefined || weight === 0 ? [] : [compileTerm(pod, podAffinityTerm, sign * weight)],
    );
  const required = (rules: Rules): Term[] =>
    (rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []).map((term) => compileTerm(pod, term, 1));
  return {
    near: required(podAffinity),
    far: required(podAntiAffinity),
    preferred: [...weighed(podAffinity, 1), ...weighed(podAntiAffinity, -1)],
  };
}

function compileTerm(owner: corev1.Pod, term: corev1.PodAffinityTerm, weight: number): Term {
  // The API server has merged matchLabelKeys and mismatchLabelKeys into it.
  const selector = compileLabelSelector(term.labelSelector as never);
  const namespaces = term.namespaces ?? [];
  const isHomeOnly = namespaces.length === 0 && term.namespaceSelector === undefined;
  const namespaceSelector: Selector | undefined =
    term.namespaceSelector === undefined ? undefined : compileLabelSelector(term.namespaceSelector as never);
  const home = owner.metadata?.namespace;
  const isInScope = (namespace: string, labels: NamespaceLabels): boolean =>
    isHomeOnly
      ? namespace === home
      : namespaces.includes(namespace) || namespaceSelector?.matches(labels.namespaceLabels(namespace) ?? {}) === true;
  return {
    topologyKey: term.topologyKey ?? "",
    weight,
    matches: ({ metadata }, labels) => isInScope(metadata?.namespace ?? "", labels) && selector.matches(metadata?.labels ?? {}),
  };
}

// When a pod that inter-pod affinity rejected is tried again. Source: pkg/scheduler/framework/plugins/interpodaffinity/plugin.go.
import { getOrInsert } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { type Hint, type Hints, isOwnChange } from "../../core/cluster-events.js";
import { type AffinityTerms, type Term, termsOf } from "./terms.js";

/** A waiting pod is held against every pod that comes or goes. */
const termsByPod = new WeakMap<corev1.Pod, AffinityTerms>();
const knownTerms = (pod: corev1.Pod): AffinityTerms => getOrInsert(termsByPod, pod, () => termsOf(pod));

const unlabelled = { namespaceLabels: (): undefined => undefined };

/**
 * Narrower than the filter in two ways, both upstream's, which leave a pod waiting for the flush: namespace selectors see no
 * labels, and all terms must match even for anti-affinity, where one is enough to reject a node.
 */
const matchAll = (terms: readonly Term[], pod: corev1.Pod | undefined): boolean =>
  pod !== undefined && terms.length > 0 && terms.every((term) => term.matches(pod, unlabelled));

const onPod: Hint<corev1.Pod> = (pod, { before, after }) => {
  const { near, far } = knownTerms(pod);
  return (matchAll(near, after) && !matchAll(near, before)) || (matchAll(far, before) && !matchAll(far, after));
};

const onNode: Hint<corev1.Node> = (pod, { before, after }) => {
  const { near, far } = knownTerms(pod);
  const [old, now] = [before?.metadata?.labels ?? {}, after?.metadata?.labels ?? {}];
  return (
    near.some(({ topologyKey: key }) => Object.hasOwn(now, key) && now[key] !== old[key]) ||
    far.some(({ topologyKey: key }) => before === undefined || (Object.hasOwn(old, key) && now[key] !== old[key]))
  );
};

export const affinityHints: Hints = {
  AssignedPodAdd: onPod,
  NodeAdd: onNode,
  NodeLabel: onNode,
  PodDelete: (pod, change, view) =>
    onPod(pod, change, view) || (change.before !== undefined && matchAll(knownTerms(change.before).far, pod)),
  PodLabel: (pod, change, view) => isOwnChange(pod, change, view) || onPod(pod, change, view),
};

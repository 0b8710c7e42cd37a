// Chooses the pods to preempt for a critical pod that does not fit. Upstream: pkg/kubelet/preemption.
import type { corev1 } from "@lenj/proto/k8s";
import { podRequests, qosClass } from "../../cgroups/core/pod-resources.js";
import { isCriticalPod } from "../../pods/core/identity.js";
import type { PodVerdict } from "../../pods/core/status.js";
import { type AdmitInput, admitPod, placementProblem, resourceShortage, shortages } from "./admit.js";

export const preempted: PodVerdict = {
  reason: "Preempting",
  message: "Preempted in order to admit critical pod",
  disruption: "Pod was preempted by Kubelet to accommodate a critical pod.",
};

/** How much of each resource has to be freed. */
type Needs = readonly (readonly [name: string, amount: number])[];

/** `victims` have to stop for the pod, and there are none if it is rejected. */
export function admitOrPreempt(input: AdmitInput): { readonly verdict: PodVerdict | undefined; readonly victims: readonly corev1.Pod[] } {
  const { pod, others } = input;
  const plain = admitPod(input);
  if (plain === undefined || !isCriticalPod(pod) || plain.reason !== resourceShortage(input)?.reason)
    return { verdict: plain, victims: [] };
  const needs: Needs = shortages(input).map(({ name, amount, taken, capacity }) => [name, taken + amount - capacity]);
  const candidates = others.filter(
    (other) => !isCriticalPod(other) || (other.spec?.priority ?? Number.POSITIVE_INFINITY) < (pod.spec?.priority ?? 0),
  );
  const obstacle = placementProblem(input) ?? hopeless(without(needs, candidates));
  if (obstacle !== undefined) return { verdict: obstacle, victims: [] };
  // A class gives up only what the classes below it cannot free.
  let [victims, below]: [corev1.Pod[], corev1.Pod[]] = [[], candidates];
  for (const name of ["Guaranteed", "Burstable", "BestEffort"]) {
    const own = below.filter((other) => qosClass(other) === name);
    below = below.filter((other) => !own.includes(other));
    victims = [...chooseClosest(own, without(needs, [...victims, ...below])), ...victims];
  }
  const verdict = admitPod({ ...input, others: others.filter((other) => !victims.includes(other)) });
  return { verdict, victims: verdict === undefined ? victims : [] };
}

const requestOf = (pod: corev1.Pod, name: string): number => (name === "pods" ? 1 : (podRequests(pod)[name] ?? 0));

function without(needs: Needs, pods: readonly corev1.Pod[]): Needs {
  return needs
    .map(([name, amount]) => [name, pods.reduce((left, pod) => left - requestOf(pod, name), amount)] as const)
    .filter(([, amount]) => amount > 0);
}

function hopeless(unmet: Needs): PodVerdict | undefined {
  if (unmet.length === 0) return undefined;
  const list = unmet.map(([name, amount]) => `(res: ${name}, q: ${amount}), `).join("");
  return {
    reason: "UnexpectedAdmissionError",
    message: `Unexpected error while attempting to recover from admission failure: preemption: error finding a set of pods to preempt: no set of running pods found to reclaim resources: [${list}]`,
  };
}

/** Takes the pod that leaves the least unmet, the smallest of equals, until nothing is. */
function chooseClosest(pods: readonly corev1.Pod[], needs: Needs): corev1.Pod[] {
  const unmet = (pod: corev1.Pod): number =>
    needs.reduce((sum, [name, amount]) => sum + Math.max(1 - requestOf(pod, name) / amount, 0) ** 2, 0);
  const [closest, ...rest] = [...pods].sort(
    (a, b) => unmet(a) - unmet(b) || requestOf(a, "memory") - requestOf(b, "memory") || requestOf(a, "cpu") - requestOf(b, "cpu"),
  );
  return needs.length === 0 || closest === undefined ? [] : [closest, ...chooseClosest(rest, without(needs, [closest]))];
}

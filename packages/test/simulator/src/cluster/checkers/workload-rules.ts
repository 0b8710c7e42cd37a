// How many pods a Deployment and a StatefulSet have, and which.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Change, idOf, type Ledger } from "../environment/ledger.js";
import { amountOf, isActive, isGoing, isReady, ownerOf, replicasOf } from "./facts.js";
import { controllers, holds, type Rule, viewAgeMs } from "./rule.js";

export const workloadRules: Readonly<Record<string, Rule>> = {
  /** Never more pods than a ReplicaSet asked for. */
  Replicas: ({ kind, before, after, by, atMs }, ledger) => {
    if (kind !== "Pod" || before !== undefined || after === undefined || by !== controllers) return undefined;
    const owner = ownerOf(after);
    if (owner?.kind !== "ReplicaSet") return undefined;
    const asked = ledger.statesSince<appsv1.ReplicaSet>(`ReplicaSet ${after.metadata?.namespace}/${owner.name}`, atMs - viewAgeMs);
    const most = Math.max(0, ...asked.map(replicasOf));
    const pods = ledger.list<corev1.Pod>("Pod").filter((pod) => isActive(pod) && ownerOf(pod)?.uid === owner.uid);
    return pods.length > most ? `it is pod ${pods.length} of ${owner.name}, which asked for ${most}` : holds;
  },

  /** Never more pods than the surge of a Deployment allows. */
  Surge: ({ kind, before, after, by, atMs }, ledger) => {
    if (kind !== "ReplicaSet" || after === undefined || by !== controllers) return undefined;
    const set = after as appsv1.ReplicaSet;
    const grown = replicasOf(set) - (before === undefined ? 0 : replicasOf(before as appsv1.ReplicaSet));
    const owner = ownerOf(after);
    if (grown <= 0 || owner === undefined) return undefined;
    const asked = ledger.statesSince<appsv1.Deployment>(`Deployment ${after.metadata?.namespace}/${owner.name}`, atMs - viewAgeMs);
    const most = Math.max(
      0,
      ...asked.map((deployment) => {
        const replicas = replicasOf(deployment);
        return replicas + amountOf(deployment.spec?.strategy?.rollingUpdate?.maxSurge, replicas, Math.ceil);
      }),
    );
    const sets = ledger.list<appsv1.ReplicaSet>("ReplicaSet").filter((other) => ownerOf(other)?.uid === owner.uid);
    const total = sets.reduce((sum, other) => sum + replicasOf(other), 0);
    return total > most ? `the ReplicaSets of ${owner.name} ask for ${total} pods, and at most ${most} are allowed` : holds;
  },

  /** One ReplicaSet for each template. */
  "One ReplicaSet": ({ kind, before, after }, ledger) => {
    if (kind !== "ReplicaSet" || before !== undefined || after === undefined) return undefined;
    const owner = ownerOf(after);
    const image = imageOf(after as appsv1.ReplicaSet);
    const twin = ledger
      .list<appsv1.ReplicaSet>("ReplicaSet")
      .find((other) => other !== after && owner !== undefined && ownerOf(other)?.uid === owner.uid && imageOf(other) === image);
    return twin === undefined ? holds : `${twin.metadata?.name} is for the same template`;
  },

  /** Never fewer pods than a Deployment promises, as far as that is in the hands of whoever takes one away. */
  Availability: ({ kind, before, after, by, atMs }, ledger) => {
    const pod = before as corev1.Pod | undefined;
    if (kind !== "Pod" || by !== controllers || pod === undefined || !isActive(pod) || !isReady(pod)) return undefined;
    if (after !== undefined && !isGoing(after)) return undefined;
    const set = ledger.get<appsv1.ReplicaSet>(`ReplicaSet ${pod.metadata?.namespace}/${ownerOf(pod)?.name}`);
    // One that was made anew under the old name promises nothing of its predecessor's pods.
    const owner = set?.metadata?.uid !== ownerOf(pod)?.uid || set === undefined || isGoing(set) ? undefined : ownerOf(set);
    const id = `Deployment ${pod.metadata?.namespace}/${owner?.name}`;
    const deployment = ledger.get<appsv1.Deployment>(id);
    if (deployment === undefined || isGoing(deployment) || deployment.metadata?.uid !== owner?.uid) return undefined;
    const sinceMs = atMs - viewAgeMs;
    // One that was not available when it was chosen may go, and ready is not available yet.
    const availableSinceMs = atMs - ledger.newsAgeMs(atMs) - ((set as appsv1.ReplicaSet).spec?.minReadySeconds ?? 0) * 1_000;
    if (!ledger.statesSince<corev1.Pod>(idOf("Pod", pod), availableSinceMs).every(isReady)) return undefined;
    if (hasToLeave(pod, ledger, sinceMs)) return undefined;
    // Pods go by what the Deployment wanted when its ReplicaSet was made smaller: those who take them away may have slept since.
    const shrunk = lastShrinkOf(ledger, set as appsv1.ReplicaSet);
    const least = Math.min(
      ...ledger.statesSince<appsv1.Deployment>(id, Math.min(sinceMs, (shrunk?.atMs ?? atMs) - viewAgeMs)).map((state) => {
        const replicas = replicasOf(state);
        return replicas - amountOf(state.spec?.strategy?.rollingUpdate?.maxUnavailable, replicas, Math.floor);
      }),
    );
    const sets = ledger.list<appsv1.ReplicaSet>("ReplicaSet").filter((other) => ownerOf(other)?.uid === owner?.uid);
    const uids = new Set(sets.map(({ metadata }) => metadata?.uid));
    const left = ledger
      .list<corev1.Pod>("Pod")
      .filter((other) => uids.has(ownerOf(other)?.uid) && isActive(other))
      .filter((other) => ledger.statesSince<corev1.Pod>(idOf("Pod", other), sinceMs).some(isReady));
    // Whoever takes one away may not know yet what others took.
    const taken = ledger
      .changesOf("Pod")
      .filter((change) => change.atMs > sinceMs && uids.has(ownerOf(change.before ?? {})?.uid) && isTakenByOthers(change, ledger));
    return left.length + taken.length < least
      ? `it leaves ${left.length} available pods of ${owner?.name}, which promises ${least}`
      : holds;
  },

  /** Nobody loses what its owner still needs. */
  "Live children": ({ kind, before, after, by }, ledger) => {
    if (kind !== "ReplicaSet" || before === undefined || isGoing(before) || by !== controllers) return undefined;
    if ((after !== undefined && !isGoing(after)) || replicasOf(before as appsv1.ReplicaSet) === 0) return undefined;
    const owner = ownerOf(before);
    const parent = ledger.get<appsv1.Deployment>(`Deployment ${before.metadata?.namespace}/${owner?.name}`);
    return parent?.metadata?.uid === owner?.uid && parent !== undefined && !isGoing(parent)
      ? `it is taken away with ${replicasOf(before as appsv1.ReplicaSet)} pods, and ${owner?.name} is there`
      : holds;
  },

  /** A StatefulSet makes its pods in order, and none that nobody asked for. */
  Ordinals: ({ kind, before, after, by, atMs }, ledger) => {
    if (kind !== "Pod" || before !== undefined || after === undefined || by !== controllers) return undefined;
    const owner = ownerOf(after);
    if (owner?.kind !== "StatefulSet") return undefined;
    const { name = "", namespace } = after.metadata ?? {};
    const ordinal = Number(name.slice(name.lastIndexOf("-") + 1));
    const sinceMs = atMs - viewAgeMs;
    const asked = ledger.statesSince<appsv1.StatefulSet>(`StatefulSet ${namespace}/${owner.name}`, sinceMs);
    const most = Math.max(0, ...asked.map(({ spec }) => spec?.replicas ?? 1));
    if (ordinal >= most) return `${owner.name} asked for ${most} pods`;
    for (let earlier = 0; earlier < ordinal; earlier += 1) {
      const id = `Pod ${namespace}/${owner.name}-${earlier}`;
      if (!ledger.statesSince<corev1.Pod>(id, sinceMs).some(isReady)) return `${id} has not been ready before it`;
    }
    return holds;
  },
};

function lastShrinkOf(ledger: Ledger, set: appsv1.ReplicaSet): Change | undefined {
  return ledger
    .versions(idOf("ReplicaSet", set))
    .findLast(({ before, after }) => before !== undefined && after !== undefined && replicasOf(after) < replicasOf(before));
}

/** Its node wants no pods. */
const hasToLeave = ({ spec }: corev1.Pod, ledger: Ledger, sinceMs: number): boolean => {
  const states = ledger.statesSince<corev1.Node>(`Node ${spec?.nodeName}`, sinceMs);
  return states.length === 0 || states.some((node) => (node.spec?.taints ?? []).some(({ effect }) => effect === "NoExecute"));
};

function isTakenByOthers({ before, after, by, atMs }: Change, ledger: Ledger): boolean {
  const pod = before as corev1.Pod | undefined;
  if (pod === undefined || !isActive(pod) || (after !== undefined && isActive(after as corev1.Pod))) return false;
  return by !== controllers || hasToLeave(pod, ledger, atMs - viewAgeMs);
}

const imageOf = ({ spec }: appsv1.ReplicaSet): string => spec?.template?.spec?.containers?.[0]?.image ?? "";

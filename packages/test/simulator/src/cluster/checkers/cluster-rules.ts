// What belongs to whom: room, quotas, budgets, addresses, volumes, and the last word on a pod.
import { isDeepStrictEqual } from "node:util";
import type { KubeObject } from "@lenj/client";
import type { appsv1, corev1, policyv1 } from "@lenj/proto/k8s";
import { startWallMs } from "@lenj/virtual-world";
import { idOf, type Ledger, promptMs } from "../environment/ledger.js";
import { appKinds } from "../workload/manifests.js";
import { operatorName } from "../workload/operator.js";
import { isActive, isGoing, isOver, isReady, replicasOf } from "./facts.js";
import { controllers, holds, type Rule, viewAgeMs } from "./rule.js";

/** What a budget allows is as old as its controller's last look: one may die, and the next waits for the lead. */
const budgetViewAgeMs = 60_000;

export const clusterRules: Readonly<Record<string, Rule>> = {
  /** A quota is never exceeded. */
  Quota: ({ kind, before, after, atMs }, ledger) => {
    if (kind !== "Pod" || before !== undefined || after === undefined) return undefined;
    const namespace = after.metadata?.namespace;
    const quotas = ledger.statesSince<corev1.ResourceQuota>(`ResourceQuota ${namespace}/pods`, atMs - viewAgeMs);
    if (quotas.length === 0) return undefined;
    const most = Math.max(...quotas.map(({ spec }) => Number(spec?.hard?.["pods"])));
    const pods = ledger.list<corev1.Pod>("Pod").filter((pod) => pod.metadata?.namespace === namespace && isCharged(pod, atMs));
    // A count that sets the books right may miss the newest pod, where news of it is late.
    const unseen = ledger.newsAgeMs(atMs) > promptMs ? 1 : 0;
    return pods.length - unseen > most ? `it is pod ${pods.length} of ${namespace}, whose quota is ${most}` : holds;
  },

  /** A pod stays where it was bound, and a node never gets more than it has room for. */
  Room: ({ kind, before, after, atMs }, ledger) => {
    if (kind !== "Pod" || after === undefined) return undefined;
    const node = (after as corev1.Pod).spec?.nodeName;
    const last = (before as corev1.Pod | undefined)?.spec?.nodeName;
    if (node === last) return undefined;
    if (last !== undefined) return `it moves from ${last} to ${node}`;
    if (!takesRoom(after as corev1.Pod)) return undefined;
    const nodes = ledger.statesSince<corev1.Node>(`Node ${node}`, atMs - viewAgeMs);
    const room = Math.max(0, ...nodes.map(({ status }) => Number(status?.allocatable?.["cpu"] ?? 0)));
    const pods = ledger.list<corev1.Pod>("Pod").filter((pod) => pod.spec?.nodeName === node && !isOver(pod) && takesRoom(pod));
    return pods.length > room ? `it is pod ${pods.length} on ${node}, which has capacity for ${room}` : holds;
  },

  /** Nobody but its tenant changes what an app shall be, and nobody undoes that by writing something else. */
  "Tenant's word": ({ id, kind, before, after, by, atMs }, ledger) => {
    if (!(appKinds as readonly string[]).includes(kind) || before === undefined || after === undefined) return undefined;
    if (by === after.metadata?.namespace || isDeepStrictEqual(specOf(before), specOf(after))) return undefined;
    const isScaled = kind === "Deployment" && by === controllers && isDeepStrictEqual(unscaled(before), unscaled(after));
    const wasAutoscaled = ledger.statesSince(`HorizontalPodAutoscaler ${id.slice(id.indexOf(" ") + 1)}`, atMs - viewAgeMs).length > 0;
    return isScaled && wasAutoscaled ? holds : `${by} changes its spec`;
  },

  /** Addresses are handed out once. */
  Addresses: ({ kind, before, after }, ledger) => {
    if (kind !== "Service" || before !== undefined || after === undefined) return undefined;
    const address = (after as corev1.Service).spec?.clusterIP;
    const twin = ledger.list<corev1.Service>("Service").find((other) => other !== after && other.spec?.clusterIP === address);
    return twin === undefined || address === "None" ? holds : `${twin.metadata?.name} has ${address}, too`;
  },

  /** Evictions leave the pods that a disruption budget promises. */
  Budget: ({ kind, before, after, by, atMs }, ledger) => {
    const pod = before as corev1.Pod | undefined;
    if (kind !== "Pod" || by !== operatorName || pod === undefined || !isActive(pod) || !isReady(pod)) return undefined;
    if (after !== undefined && !isGoing(after)) return undefined;
    const { namespace, labels } = pod.metadata ?? {};
    const app = `${namespace}/${labels?.["app"]}`;
    const sinceMs = atMs - budgetViewAgeMs;
    const id = `PodDisruptionBudget ${app}`;
    const budget = ledger.get<policyv1.PodDisruptionBudget>(id);
    // An eviction that was asked for before there was a budget may end after that.
    if (budget === undefined || wasGone(ledger, id, atMs - viewAgeMs)) return undefined;
    const wanted = ["Deployment", "StatefulSet"].flatMap((owner) => ledger.statesSince<appsv1.Deployment>(`${owner} ${app}`, sinceMs));
    if (wanted.length === 0) return undefined;
    const least = Math.min(...wanted.map(replicasOf)) - Number(budget.spec?.maxUnavailable ?? 0);
    const left = ledger
      .list<corev1.Pod>("Pod")
      .filter((other) => other.metadata?.namespace === namespace && other.metadata?.labels?.["app"] === labels?.["app"] && isActive(other))
      .filter((other) => ledger.statesSince<corev1.Pod>(idOf("Pod", other), sinceMs).some(isReady));
    // A budget holds back no rollout: what that takes at the same moment is in no count yet.
    const taken = ledger
      .changesOf("Pod")
      .filter((change) => change.atMs > atMs - ledger.newsAgeMs(atMs) && change.by === controllers)
      .filter((change) => change.before !== undefined && isActive(change.before as corev1.Pod))
      .filter((change) => change.after === undefined || !isActive(change.after as corev1.Pod))
      .filter(({ before }) => before?.metadata?.namespace === namespace && before?.metadata?.labels?.["app"] === labels?.["app"]);
    return left.length + taken.length < least
      ? `it leaves ${left.length} pods of ${app}, whose PodDisruptionBudget requires ${least}`
      : holds;
  },

  /** Only its node can say that a pod has ended: before that its name is not free for another one. */
  "Last word": ({ kind, before, after, by, atMs }, ledger) => {
    const pod = before as corev1.Pod | undefined;
    const node = pod?.spec?.nodeName;
    if (kind !== "Pod" || after !== undefined || pod === undefined || node === undefined) return undefined;
    const isTold = ledger
      .versions(idOf("Pod", pod))
      .some(
        (version) =>
          version.by === `system:node:${node}` &&
          version.after?.metadata?.uid === pod.metadata?.uid &&
          (isLetGo(version.after) || isOver(version.after as corev1.Pod)),
      );
    return by === `system:node:${node}` || isTold || wasGone(ledger, `Node ${node}`, atMs - viewAgeMs)
      ? holds
      : `${by} takes it away while ${node} may run it`;
  },

  /** A claim keeps its volume, and a volume its claim, for as long as anybody wants it. */
  Claims: ({ kind, before, after, atMs }, ledger) => {
    if (kind === "PersistentVolumeClaim" && before !== undefined) {
      const [volume, next] = [before, after].map((claim) => (claim as corev1.PersistentVolumeClaim | undefined)?.spec?.volumeName);
      if (after !== undefined && volume !== undefined && next !== volume) return `it goes from volume ${volume} to ${next}`;
      const { namespace, labels, creationTimestamp: born = "" } = before.metadata ?? {};
      const set = `StatefulSet ${namespace}/${labels?.["app"]}`;
      // An earlier set of this name may have left it.
      const isOfSet = born >= (ledger.get(set)?.metadata?.creationTimestamp ?? "");
      const isTaken = !isGoing(before) && (after === undefined || isGoing(after));
      if (isTaken && isOfSet && !wasGone(ledger, set, atMs - viewAgeMs)) return `it is taken away, and ${set} is there`;
      return holds;
    }
    if (kind !== "PersistentVolume" || before === undefined || (after !== undefined && !isGoing(after))) return undefined;
    const { uid, namespace, name } = (before as corev1.PersistentVolume).spec?.claimRef ?? {};
    const claim = ledger.get(`PersistentVolumeClaim ${namespace}/${name}`);
    return claim?.metadata?.uid === uid && claim !== undefined && !isGoing(claim) ? `it is taken away, and ${name} needs it` : holds;
  },
};

/** Those of DaemonSets and scenarios ask for no processor, all others for one. */
const takesRoom = ({ spec }: corev1.Pod): boolean => spec?.containers[0]?.resources?.requests?.["cpu"] !== undefined;

/** One that should have ended long ago, on a lost node say, is not held against its namespace. */
function isCharged(pod: corev1.Pod, atMs: number): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata ?? {};
  const isStuck =
    deletionTimestamp !== undefined && startWallMs + atMs > Date.parse(deletionTimestamp) + deletionGracePeriodSeconds * 1_000;
  return !isOver(pod) && !isStuck;
}

const specOf = (object: KubeObject): unknown => (object as { spec?: unknown }).spec;
const unscaled = (object: KubeObject): unknown => ({ ...(object as appsv1.Deployment).spec, replicas: 0 });

/** Its time to end is over, and only finalizers keep it. */
const isLetGo = (object: KubeObject | undefined): boolean => object?.metadata?.deletionGracePeriodSeconds === 0;

/** Whether an object was missing, or on its way out, at any moment since `sinceMs`. */
function wasGone(ledger: Ledger, id: string, sinceMs: number): boolean {
  const states = ledger.statesSince(id, sinceMs);
  const isMissing = ledger.versions(id).some(({ atMs, before, after }) => (before === undefined || after === undefined) && atMs > sinceMs);
  return ledger.get(id) === undefined || isMissing || states.some(isGoing);
}

// What a StatefulSet does next with its pods and their claims. Pure.
//
// SS1. Ordered sets do one thing at a time: nothing is made, replaced or deleted while a pod with a lower number is not available.
// SS2. Scaling comes before updates; the highest number goes first.
// SS3. A pod that ended is deleted, whatever its exit code; the next look makes it anew.
// Source: pkg/controller/statefulset/stateful_set_control.go.
import { resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions } from "../../core/owner.js";
import { isPodAvailable, nextAvailableInMs } from "../../core/pod-state.js";
import { isRevisionCollision } from "../../core/template-revisions.js";
import { hasOtherController, isLeavingWithPod, withRightOwners } from "./claim-owners.js";
import { claimsOf, isWanted, type Member, memberPod, ordinalOf, replicasOf, STATEFUL_SET_KIND, withIdentity } from "./identity.js";
import { claimCreation, podReport } from "./reports.js";
import { planRevisions, type SetRevisions } from "./revisions.js";
import { isRunningAndReady, statefulSetStatus } from "./status.js";
import { podsToReplace } from "./update.js";

export interface ObservedStatefulSet {
  readonly object: appsv1.StatefulSet;
  readonly pods: Claims<corev1.Pod>;
  readonly revisions: Claims<appsv1.ControllerRevision>;
  /** The PersistentVolumeClaim of this name in the set's namespace. */
  readonly claimNamed: (name: string) => corev1.PersistentVolumeClaim | undefined;
  readonly revisionNamed: (name: string) => appsv1.ControllerRevision | undefined;
  readonly nowMs: number;
}

/** What one planning comes to. */
interface Steps {
  /** In this order. */
  readonly claims: Action[];
  readonly pods: Action[];
  readonly events: PlannedEvent[];
  problem: string | undefined;
}

export function planStatefulSet(observed: ObservedStatefulSet): Plan {
  const { object: set, nowMs } = observed;
  const claiming = [
    ...claimActions(observed.pods, set, { kind: STATEFUL_SET_KIND, resource: resources.pods }),
    ...claimActions(observed.revisions, set, { kind: STATEFUL_SET_KIND, resource: resources.controllerRevisions }),
  ];
  // They change the versions that all else would be written on.
  if (claiming.length > 0) return { actions: claiming };
  const pods = observed.pods.owned;
  const isLeaving = set.metadata?.deletionTimestamp !== undefined;
  const revisions = planRevisions(set, observed.revisions.owned, pods);
  const steps: Steps = { claims: [], pods: [], events: [], problem: undefined };
  if (!isLeaving) planMembers(observed, revisions, steps);
  return {
    actions: isLeaving ? [] : [...revisions.actions, ...steps.claims, ...steps.pods, ...revisions.forget],
    events: steps.events,
    status: (failure) =>
      statefulSetStatus({
        set,
        pods,
        current: revisions.current.name,
        update: revisions.update.name,
        collisionCount:
          (set.status?.collisionCount ?? 0) + (isRevisionCollision(failure, set.spec?.template ?? {}, observed.revisionNamed) ? 1 : 0),
        nowMs,
      }),
    requeueAfterMs: nextAvailableInMs(pods, set.spec?.minReadySeconds ?? 0, nowMs),
    ...(steps.problem !== undefined && { problem: steps.problem }),
  };
}

function planMembers(observed: ObservedStatefulSet, revisions: SetRevisions, steps: Steps): void {
  const { object: set, nowMs } = observed;
  const isOrdered = set.spec?.podManagementPolicy !== "Parallel";
  const isAvailable = (pod: corev1.Pod): boolean => isRunningAndReady(pod) && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs);
  const isUnavailable = ({ pod }: Member): boolean => !isAvailable(pod) || pod.metadata?.deletionTimestamp !== undefined;
  const members = membersOf(observed, revisions);
  for (const member of members) {
    const isSettled = planMember(observed, member, steps) && !isUnavailable(member);
    if (!isSettled && isOrdered) return;
    if (!isOrdered || isSettled) correct(observed, member, steps);
  }
  const surplus = observed.pods.owned.filter((pod) => !isWanted(set, ordinalOf(pod))).sort((a, b) => ordinalOf(b) - ordinalOf(a));
  for (const pod of surplus) correctClaims(observed, pod, steps);
  const broken = [...members, ...[...surplus].reverse().map((pod) => ({ pod, isNew: false }))].find(isUnavailable)?.pod;
  for (const pod of surplus) {
    const isLeaving = pod.metadata?.deletionTimestamp !== undefined;
    if (isOrdered && (isLeaving || (!isAvailable(pod) && pod !== broken))) return;
    if (!isLeaving) steps.pods.push(deletion(set, pod, `spec.replicas is ${replicasOf(set)}`));
    if (isOrdered) return;
  }
  // Where pods are to be made or deleted first, updating waits for them.
  if (steps.pods.some(({ verb }) => verb !== "update")) return;
  for (const pod of podsToReplace(set, members, { update: revisions.update.name, isUnavailable }))
    steps.pods.push(deletion(set, pod, "the pod template changed"));
}

/** By number; those that are missing as they are to be made. */
function membersOf({ object: set, pods }: ObservedStatefulSet, { current, update }: SetRevisions): Member[] {
  const start = set.spec?.ordinals?.start ?? 0;
  const partition = set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
  const byOrdinal = new Map(pods.owned.map((pod) => [ordinalOf(pod), pod]));
  return Array.from({ length: replicasOf(set) }, (_, position) => {
    const pod = byOrdinal.get(start + position);
    if (pod !== undefined) return { pod, isNew: false };
    const { name, template } = position < partition ? current : update;
    return { pod: memberPod(set, start + position, { template, revision: name }), isNew: true };
  });
}

/** False: this pod has to change before anything else can be said of it. */
function planMember(observed: ObservedStatefulSet, { pod, isNew }: Member, steps: Steps): boolean {
  const { object: set } = observed;
  if (isPodFinished(pod)) {
    if (pod.metadata?.deletionTimestamp === undefined) steps.pods.push(deletion(set, pod, `it terminated (${pod.status?.phase})`));
    return false;
  }
  if (isNew) {
    if (planClaims(observed, pod, steps))
      steps.pods.push({
        verb: "create",
        resource: resources.pods,
        object: pod,
        because: "it is missing",
        report: podReport("Create", set, pod),
      });
    return false;
  }
  if (pod.status?.phase === "Pending") planClaims(observed, pod, steps);
  return true;
}

/** Makes what is missing. False: a claim is on its way out, and the pod has to wait for that. */
function planClaims(observed: ObservedStatefulSet, pod: corev1.Pod, steps: Steps): boolean {
  const { object: set, claimNamed } = observed;
  const by = { set, pod };
  for (const claim of claimsOf(set, ordinalOf(pod)).values()) {
    const name = claim.metadata?.name ?? "";
    const existing = claimNamed(name);
    if (existing === undefined) {
      const object = withRightOwners(claim, by) ?? claim;
      const because = `${pod.metadata?.name ?? ""} needs it`;
      steps.claims.push({
        verb: "create",
        resource: resources.persistentVolumeClaims,
        object,
        because,
        report: claimCreation(set, pod, claim),
      });
    } else if (isLeavingWithPod(existing, by)) return false;
    else if (existing.metadata?.deletionTimestamp !== undefined) {
      steps.problem = `pvc ${name} is being deleted`;
      const { failed } = podReport("Create", set, pod);
      steps.events.push({ type: "Warning", reason: failed.reason, message: `${failed.text}${steps.problem}` });
      return false;
    }
  }
  return true;
}

function correct(observed: ObservedStatefulSet, { pod, isNew }: Member, steps: Steps): void {
  if (isNew || isPodFinished(pod)) return;
  const { object: set } = observed;
  const corrected = withIdentity(set, pod);
  if (corrected !== pod)
    steps.pods.push({
      verb: "update",
      resource: resources.pods,
      object: corrected,
      because: "its labels or volumes do not match its ordinal",
      report: podReport("Update", set, pod),
    });
  correctClaims(observed, pod, steps);
}

function correctClaims({ object: set, claimNamed }: ObservedStatefulSet, pod: corev1.Pod, steps: Steps): void {
  for (const { metadata } of claimsOf(set, ordinalOf(pod)).values()) {
    const claim = claimNamed(metadata?.name ?? "");
    const corrected = claim === undefined ? undefined : withRightOwners(claim, { set, pod });
    if (claim === undefined || corrected === undefined) continue;
    if (hasOtherController(claim, { set, pod }))
      steps.events.push({
        type: "Warning",
        reason: "ConflictingController",
        message: `PersistentVolumeClaim ${metadata?.name ?? ""} has a conflicting OwnerReference that acts as a manging controller, the retention policy is ignored for this claim`,
      });
    const because = "persistentVolumeClaimRetentionPolicy determines its owner";
    steps.claims.push({ verb: "update", resource: resources.persistentVolumeClaims, object: corrected, because });
  }
}

function deletion(set: appsv1.StatefulSet, pod: corev1.Pod, because: string): Action {
  return { verb: "delete", resource: resources.pods, object: pod, because, report: podReport("Delete", set, pod) };
}

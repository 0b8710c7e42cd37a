// What a StatefulSet does next with its pods and their claims. Pure.
//
// SS1. Ordered sets do one thing at a time: nothing is made, replaced or deleted while a pod with a lower number is not available.
// SS2. Scaling comes before updates; the highest number goes first.
// SS3. A pod that ended is deleted, whatever its exit code; the next look makes it anew.
// SS4. Without `rollingUpdate`, `status.currentReplicas` is the partition: a pod that an update has not reached comes back unchanged.
// SS5. Each pod is created right after its own claims, so a claim that is refused holds up no pod with a lower number.
// SS6. Parallel sets work in batches of 1, 2, 4 and so on, counted by ordinal, and stop after a batch with a failure.
// Source: pkg/controller/statefulset/stateful_set_control.go.

import { isAlreadyExists, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import { hasChange, isGateOn } from "@lenj/component-base/emulation";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions } from "../../core/owner.js";
import { isPodAvailable, nextAvailableInMs } from "../../core/pod-state.js";
import { type RevisionNamed, statusWithoutRevision } from "../../core/template-revisions.js";
import { hasOtherController, isLeavingWithPod, withRightOwners } from "./claim-owners.js";
import {
  claimsOf,
  hasClaimVolumes,
  isWanted,
  type Member,
  memberPod,
  ordinalOf,
  replicasOf,
  STATEFUL_SET_KIND,
  withIdentity,
} from "./identity.js";
import { claimCreation, podBlocked, podReport, type Reporter } from "./reports.js";
import { planRevisions, type SetRevisions } from "./revisions.js";
import { isRunningAndReady, statefulSetStatus } from "./status.js";
import { podsToReplace } from "./update.js";

export interface ObservedStatefulSet extends Reporter {
  readonly pods: Claims<corev1.Pod>;
  readonly revisions: Claims<appsv1.ControllerRevision>;
  /** The PersistentVolumeClaim of this name in the set's namespace. */
  readonly claimNamed: (name: string) => corev1.PersistentVolumeClaim | undefined;
  /** Whether the namespace has a pod of this name, whoever owns it. */
  readonly hasPodNamed: (name: string) => boolean;
  readonly revisionNamed: RevisionNamed;
  readonly nowMs: number;
}

/** What one planning comes to. */
interface Steps {
  readonly actions: Action[];
  readonly events: PlannedEvent[];
  problem: string | undefined;
  /** How many of the pods are deleted to be updated. */
  replaced: number;
}

export function planStatefulSet(observed: ObservedStatefulSet): Plan {
  const { object: set, revisionNamed, emulation, nowMs } = observed;
  const claiming = [
    ...claimActions(observed.pods, set, { kind: STATEFUL_SET_KIND, resource: resources.pods }),
    ...claimActions({ ...observed.revisions, release: [] }, set, { kind: STATEFUL_SET_KIND, resource: resources.controllerRevisions }),
  ];
  // They change the versions that all else would be written on.
  if (claiming.length > 0) return { actions: claiming, requeueAfterMs: 0 };
  const pods = observed.pods.owned;
  const isLeaving = set.metadata?.deletionTimestamp !== undefined;
  const revisions = planRevisions(set, observed.revisions.owned, pods, revisionNamed);
  const steps: Steps = { actions: [], events: [], problem: undefined, replaced: 0 };
  if (!isLeaving) planMembers(observed, revisions, steps);
  return {
    // As upstream, a set that is being deleted still gets back a revision that the garbage collector has deleted.
    // History is also truncated while pods are refused.
    actions: [...revisions.actions, ...revisions.forget.map((action): Action => ({ ...action, onFailure: "continue" })), ...steps.actions],
    events: steps.events,
    failureEvents: (failures) =>
      steps.actions.flatMap(({ verb, object, needs = [] }) => {
        const causes = failures
          .filter(({ action, error }) => verb === "create" && action.verb === "create" && needs.includes(action) && !isAlreadyExists(error))
          .map(({ action, error }) => `failed to create PVC ${action.object.metadata?.name ?? ""}: ${error.message}`);
        return causes.length === 0 ? [] : [podBlocked(observed, object as corev1.Pod, aggregate(causes))];
      }),
    status: (failure) => {
      if (failure !== undefined && revisions.actions.includes(failure.action)) return statusWithoutRevision(set, failure, revisionNamed);
      const replaced = failure === undefined || !steps.actions.includes(failure.action) ? steps.replaced : 0;
      return statefulSetStatus({ set, pods, current: revisions.current.name, update: revisions.update.name, replaced, emulation, nowMs });
    },
    requeueAfterMs: nextAvailableInMs(pods, set.spec?.minReadySeconds ?? 0, nowMs),
    ...(steps.problem !== undefined && { problem: steps.problem }),
  };
}

function planMembers(observed: ObservedStatefulSet, revisions: SetRevisions, steps: Steps): void {
  const { object: set, nowMs } = observed;
  const isOrdered = set.spec?.podManagementPolicy !== "Parallel";
  const isAvailable = (pod: corev1.Pod): boolean => isRunningAndReady(pod) && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs);
  // Before 1.34, minReadySeconds holds up only the sets that work in order.
  const isHealthy = hasChange("statefulSetUpdatesAwaitAvailability", observed.emulation) ? isAvailable : isRunningAndReady;
  const isUnavailable = ({ pod }: Member): boolean => !isHealthy(pod) || pod.metadata?.deletionTimestamp !== undefined;
  const members = membersOf(observed, revisions);
  for (const [position, member] of members.entries()) {
    const first = steps.actions.length;
    const isSettled = planMember(observed, member, steps) && !isUnavailable(member) && isAvailable(member.pod);
    if (!isOrdered || isSettled) correct(observed, member, steps);
    steps.actions.push(...inBatch(steps.actions.splice(first), isOrdered ? position : Math.floor(Math.log2(position + 1))));
    if (!isSettled && isOrdered) return;
    if (steps.problem !== undefined && Number.isInteger(Math.log2(position + 2))) return;
  }
  if (steps.problem !== undefined) return;
  const surplus = observed.pods.owned.filter((pod) => !isWanted(set, ordinalOf(pod))).sort((a, b) => ordinalOf(b) - ordinalOf(a));
  for (const pod of surplus) correctClaims(observed, pod, steps);
  const broken = [...members, ...[...surplus].reverse().map((pod) => ({ pod, isNew: false }))].find(isUnavailable)?.pod;
  for (const pod of surplus) {
    const isLeaving = pod.metadata?.deletionTimestamp !== undefined;
    if (isOrdered && (isLeaving || (!isAvailable(pod) && pod !== broken))) return;
    if (!isLeaving) steps.actions.push(deletion(observed, pod, `spec.replicas is ${replicasOf(set)}`));
    if (isOrdered) return;
  }
  // Where pods are to be made or deleted first, updating waits for them.
  if (steps.actions.some(({ verb, resource }) => verb !== "update" && resource === resources.pods)) return;
  const replacesUnavailable = !isOrdered && hasChange("parallelUpdatesReplaceUnavailablePods", observed.emulation);
  const countsUnavailable = isGateOn("MaxUnavailableStatefulSet", observed.emulation);
  const outdated = podsToReplace(set, members, { update: revisions.update.name, isUnavailable, countsUnavailable, replacesUnavailable });
  steps.actions.push(...outdated.map((pod) => deletion(observed, pod, "the pod template changed")));
  steps.replaced = outdated.length;
}

/** The actions for one member. The write of its pod waits for those of its claims. */
function inBatch(actions: readonly Action[], batch: number): Action[] {
  const needs = actions.filter(({ resource }) => resource !== resources.pods).map((action) => ({ ...action, batch }));
  return [...needs, ...actions.filter(({ resource }) => resource === resources.pods).map((action) => ({ ...action, batch, needs }))];
}

const aggregate = (messages: readonly string[]): string => (messages.length > 1 ? `[${messages.join(", ")}]` : messages.join());

/** By number; those that are missing as they are to be made. */
function membersOf({ object: set, pods }: ObservedStatefulSet, { current, update }: SetRevisions): Member[] {
  const start = set.spec?.ordinals?.start ?? 0;
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  const partition = (type === "RollingUpdate" && rollingUpdate === undefined ? set.status?.currentReplicas : rollingUpdate?.partition) ?? 0;
  const byOrdinal = new Map(pods.owned.map((pod) => [ordinalOf(pod), pod]));
  return Array.from({ length: replicasOf(set) }, (_, position) => {
    const pod = byOrdinal.get(start + position);
    if (pod !== undefined) return { pod, isNew: false };
    const { name, template } = position < partition ? current : update;
    return { pod: memberPod(set, start + position, { template, revision: name }), isNew: true };
  });
}

/** False: this pod has to change before anything else can be said of it. */
function planMember(observed: ObservedStatefulSet, member: Member, steps: Steps): boolean {
  const { pod, isNew } = member;
  if (isPodFinished(pod)) {
    if (pod.metadata?.deletionTimestamp === undefined) steps.actions.push(deletion(observed, pod, `it terminated (${pod.status?.phase})`));
    return false;
  }
  if (isNew && hasLeavingClaim(observed, pod)) return false;
  if (!isNew && pod.status?.phase !== "Pending") return true;
  const problem = planClaims(observed, member, steps);
  steps.problem ??= problem;
  // The claims of a pod that has left the set are not the set's to delete.
  if (problem === undefined && !(isNew && observed.hasPodNamed(pod.metadata?.name ?? "")))
    correctClaims(observed, pod, steps, { warnsAlways: true });
  if (!isNew) return problem === undefined;
  const report = podReport("Create", observed, pod);
  if (problem === undefined)
    steps.actions.push({ verb: "create", resource: resources.pods, object: pod, because: "it is missing", report });
  else steps.events.push(podBlocked(observed, pod, problem));
  return false;
}

function existingClaims({ object: set, claimNamed }: ObservedStatefulSet, pod: corev1.Pod): corev1.PersistentVolumeClaim[] {
  return [...claimsOf(set, ordinalOf(pod)).values()].flatMap(({ metadata }) => claimNamed(metadata?.name ?? "") ?? []);
}

/** The pod has to wait until that claim is gone. */
function hasLeavingClaim(observed: ObservedStatefulSet, pod: corev1.Pod): boolean {
  return existingClaims(observed, pod).some((claim) => isLeavingWithPod(claim, { set: observed.object, pod }));
}

/** Makes what is missing. The result says which claims are being deleted. */
function planClaims(observed: ObservedStatefulSet, { pod }: Member, steps: Steps): string | undefined {
  const { object: set, claimNamed } = observed;
  const problems: string[] = [];
  for (const claim of claimsOf(set, ordinalOf(pod)).values()) {
    const name = claim.metadata?.name ?? "";
    const existing = claimNamed(name);
    if (existing?.metadata?.deletionTimestamp !== undefined) problems.push(`pvc ${name} is being deleted`);
    if (existing !== undefined) continue;
    // As upstream, a later reconcile gives it its owner.
    steps.actions.push({
      verb: "create",
      resource: resources.persistentVolumeClaims,
      object: claim,
      because: `${pod.metadata?.name ?? ""} needs it`,
      report: claimCreation(observed, pod, name),
    });
  }
  return aggregate(problems) || undefined;
}

function correct(observed: ObservedStatefulSet, member: Member, steps: Steps): void {
  const { pod, isNew } = member;
  if (isNew || isPodFinished(pod)) return;
  const { object: set } = observed;
  const object = withIdentity(set, pod);
  // The claims of a pending pod were created and corrected when they were looked for.
  const isPending = pod.status?.phase === "Pending";
  if (!isPending && !hasClaimVolumes(set, pod)) planClaims(observed, member, steps);
  const hasNewOwners = !isPending && correctClaims(observed, pod, steps);
  if (object === pod && !hasNewOwners) return;
  // Upstream also sends the unchanged pod, and records its event, after it changed only the claims.
  const because = object === pod ? "the owners of its claims changed" : "its labels or volumes do not match its ordinal";
  steps.actions.push({ verb: "update", resource: resources.pods, object, because, report: podReport("Update", observed, pod) });
}

/** True if a claim gets other owners. */
function correctClaims(observed: ObservedStatefulSet, pod: corev1.Pod, steps: Steps, { warnsAlways = false } = {}): boolean {
  const by = { set: observed.object, pod };
  const before = steps.actions.length;
  for (const claim of existingClaims(observed, pod)) {
    const object = withRightOwners(claim, by);
    if ((warnsAlways || object !== undefined) && hasOtherController(claim, by))
      steps.events.push({
        type: "Warning",
        reason: "ConflictingController",
        message: `PersistentVolumeClaim ${claim.metadata?.name ?? ""} has a conflicting OwnerReference that acts as a manging controller, the retention policy is ignored for this claim`,
      });
    const because = "persistentVolumeClaimRetentionPolicy determines its owner";
    if (object !== undefined) steps.actions.push({ verb: "update", resource: resources.persistentVolumeClaims, object, because });
  }
  return steps.actions.length > before;
}

function deletion(observed: Reporter, pod: corev1.Pod, because: string): Action {
  return { verb: "delete", resource: resources.pods, object: pod, because, report: podReport("Delete", observed, pod) };
}

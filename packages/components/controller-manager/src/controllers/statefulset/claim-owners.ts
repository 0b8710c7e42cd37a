// Who a claim goes with, by the set's retention policy: with the set, with a pod that is scaled away, or with nobody. Pure.
//
// CO1. The garbage collector deletes claims whose owner is gone; the controller never does.
// CO2. A claim that still names an earlier pod or set of the same name is on its way out: hands off.
// Source: pkg/controller/statefulset/stateful_set_utils.go isClaimOwnerUpToDate, updateClaimOwnerRefForSetAndPod.
import type { KubeObject } from "@lenj/client";
import type { appsv1, corev1, metav1 } from "@lenj/proto/k8s";
import { controllerReference, type OwnerKind } from "../../core/owner.js";
import { isWanted, ordinalOf, STATEFUL_SET_KIND } from "./identity.js";

const POD_KIND = { apiVersion: "v1", kind: "Pod" } as const;

export interface ClaimedBy {
  readonly set: appsv1.StatefulSet;
  readonly pod: corev1.Pod;
}

/** The claim with its right owners; undefined: it has them, or is not to be touched. */
export function withRightOwners(claim: corev1.PersistentVolumeClaim, by: ClaimedBy): corev1.PersistentVolumeClaim | undefined {
  const references = claim.metadata?.ownerReferences ?? [];
  if (hasFormerOwner(claim, by.set, STATEFUL_SET_KIND) || hasFormerOwner(claim, by.pod, POD_KIND)) return undefined;
  const isOurs = (reference: metav1.OwnerReference): boolean =>
    refersTo(reference, by.set, STATEFUL_SET_KIND) || refersTo(reference, by.pod, POD_KIND);
  const ours = references.filter(isOurs);
  const wanted = hasOtherController(claim, by) ? [] : wantedOwners(by);
  const isRight =
    ours.length === wanted.length && wanted.every(({ uid }) => ours.some((reference) => reference.uid === uid && reference.controller));
  if (isRight) return undefined;
  return { ...claim, metadata: { ...claim.metadata, ownerReferences: [...references.filter((entry) => !isOurs(entry)), ...wanted] } };
}

/** The claim belongs to an earlier pod of this name: a new one would lose it. */
export function isLeavingWithPod(claim: corev1.PersistentVolumeClaim, { set, pod }: ClaimedBy): boolean {
  return policyOf(set).whenScaled === "Delete" && hasFormerOwner(claim, pod, POD_KIND);
}

/** Somebody else controls it, or an earlier pod or set of the same name owns it, so that the policy cannot be followed. */
export function hasOtherController(claim: corev1.PersistentVolumeClaim, { set, pod }: ClaimedBy): boolean {
  const { whenDeleted, whenScaled } = policyOf(set);
  if (whenDeleted !== "Delete" && whenScaled !== "Delete") return false;
  if (hasFormerOwner(claim, set, STATEFUL_SET_KIND) || hasFormerOwner(claim, pod, POD_KIND)) return true;
  return (claim.metadata?.ownerReferences ?? []).some(
    (reference) => reference.controller === true && !refersTo(reference, set, STATEFUL_SET_KIND) && !refersTo(reference, pod, POD_KIND),
  );
}

function wantedOwners({ set, pod }: ClaimedBy): metav1.OwnerReference[] {
  const { whenDeleted, whenScaled } = policyOf(set);
  if (whenScaled === "Delete" && !isWanted(set, ordinalOf(pod))) return [controllerReference(pod, POD_KIND)];
  return whenDeleted === "Delete" ? [controllerReference(set, STATEFUL_SET_KIND)] : [];
}

function policyOf({ spec }: appsv1.StatefulSet): appsv1.StatefulSetPersistentVolumeClaimRetentionPolicy {
  return spec?.persistentVolumeClaimRetentionPolicy ?? {};
}

function refersTo(reference: metav1.OwnerReference, owner: KubeObject, { apiVersion, kind }: OwnerKind): boolean {
  return reference.apiVersion === apiVersion && reference.kind === kind && reference.name === owner.metadata?.name;
}

function hasFormerOwner({ metadata }: corev1.PersistentVolumeClaim, owner: KubeObject, kind: OwnerKind): boolean {
  return (metadata?.ownerReferences ?? []).some(
    (reference) => refersTo(reference, owner, kind) && reference.uid !== (owner.metadata?.uid ?? ""),
  );
}

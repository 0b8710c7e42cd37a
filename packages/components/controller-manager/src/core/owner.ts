// Who controls an object, and what to do about objects that match a selector. Source: pkg/controller/controller_ref_manager.go.
import type { Selector } from "@lenj/apimachinery";
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { Action } from "@lenj/controller-runtime";
import type { metav1 } from "@lenj/proto/k8s";

export interface OwnerKind {
  readonly apiVersion: string;
  readonly kind: string;
}

export function controllerReference(owner: KubeObject, kind: OwnerKind): metav1.OwnerReference {
  return {
    apiVersion: kind.apiVersion,
    kind: kind.kind,
    name: owner.metadata?.name ?? "",
    uid: owner.metadata?.uid ?? "",
    controller: true,
    blockOwnerDeletion: true,
  };
}

export interface Claims<T> {
  /** Controlled by the owner and matching. */
  readonly owned: T[];
  /** Orphans that match: the owner should become their controller. */
  readonly adopt: T[];
  /** Controlled by the owner but no longer matching: let go. */
  readonly release: T[];
}

export interface Membership<T> {
  readonly selector: Selector;
  /** What an object needs beyond the labels, such as its owner's name in its own. */
  readonly isMember?: ((object: T) => boolean) | undefined;
}

/** Pure: says what should change; an owner that is being deleted neither adopts nor releases. */
export function planClaims<T extends KubeObject>(
  owner: KubeObject,
  { selector, isMember = () => true }: Membership<T>,
  candidates: readonly T[],
): Claims<T> {
  const claims: Claims<T> = { owned: [], adopt: [], release: [] };
  const isLeaving = owner.metadata?.deletionTimestamp !== undefined;
  for (const object of candidates) {
    const controller = controllerOf(object);
    const isMatch = selector.matches(object.metadata?.labels) && isMember(object);
    if (controller !== undefined) {
      if (controller.uid !== owner.metadata?.uid) continue;
      if (isMatch) claims.owned.push(object);
      else if (!isLeaving) claims.release.push(object);
    } else if (isMatch && !isLeaving && object.metadata?.deletionTimestamp === undefined) {
      claims.adopt.push(object);
    }
  }
  return claims;
}

export interface ClaimKind {
  readonly kind: OwnerKind;
  /** Of the claimed objects. */
  readonly resource: GroupVersionResource;
  /** Comes and goes with the owner. */
  readonly finalizer?: string;
}

/** The writes that make claims true. Who adopts has asked the api-server before whether the owner still lives. */
export function claimActions<T extends KubeObject>(
  { adopt, release }: Claims<T>,
  owner: KubeObject,
  { kind, resource, finalizer }: ClaimKind,
): Action[] {
  const patch = (object: T, reference: object, finalizers: string, because: string): Action => {
    const metadata = { ownerReferences: [reference], ...(finalizer !== undefined && { [finalizers]: [finalizer] }) };
    return { verb: "patch", type: "strategic", resource, object, body: { metadata }, because };
  };
  const removal = { $patch: "delete", uid: owner.metadata?.uid };
  return [
    ...adopt.map((object) =>
      patch(object, controllerReference(owner, kind), "finalizers", "it has no controller and matches the selector"),
    ),
    ...release.map((object) => patch(object, removal, "$deleteFromPrimitiveList/finalizers", "it no longer matches the selector")),
  ];
}

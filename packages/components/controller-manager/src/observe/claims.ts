// What an owner may claim. Source: pkg/controller/controller_ref_manager.go.
import { ignoring } from "@lenj/base";
import { type ApiClient, type GroupVersionResource, isNotFound, type KubeObject } from "@lenj/client";
import { PlanProblem } from "@lenj/controller-runtime";
import { type Claims, type Membership, planClaims } from "../core/owner.js";

export interface ClaimScope<T extends KubeObject> extends Membership<T> {
  readonly owner: KubeObject;
  /** The owner's. */
  readonly resource: GroupVersionResource;
  readonly candidates: readonly T[];
}

/**
 * Before anything is adopted, the owner is read from the API server. If it is being deleted or is gone, the reconcile fails: the owner must
 * neither adopt the objects that its deletion orphaned, nor replace them.
 */
export async function observeClaims<T extends KubeObject>(
  client: ApiClient,
  scope: ClaimScope<T>,
  signal: AbortSignal,
): Promise<Claims<T>> {
  const { owner, resource, candidates } = scope;
  const { namespace, name = "", uid } = owner.metadata ?? {};
  const neighbours = candidates.filter(({ metadata }) => metadata?.namespace === namespace);
  const claims = planClaims(owner, scope, neighbours);
  if (claims.adopt.length === 0) return claims;
  const key = { name, ...(namespace !== undefined && { namespace }) };
  const live = await client.get<KubeObject>(resource, key, { signal }).catch(ignoring(isNotFound));
  if (live?.metadata?.uid === uid && live?.metadata?.deletionTimestamp === undefined) return claims;
  throw new PlanProblem("the owner has just been deleted, and cannot adopt");
}

// Whether an object may name one of another namespace. Pure. Source: Gateway API, ReferenceGrant.
import { group, type ObjectRef, type ReferenceGrant } from "./types.js";

export interface Reference {
  readonly from: { readonly kind: string; readonly namespace: string };
  readonly to: ObjectRef & { readonly kind: string; readonly namespace: string };
}

export function isGranted(grants: readonly ReferenceGrant[], { from, to }: Reference): boolean {
  if (from.namespace === to.namespace) return true;
  return grants.some(
    ({ metadata, spec }) =>
      metadata?.namespace === to.namespace &&
      spec.from.some((entry) => entry.group === group && entry.kind === from.kind && entry.namespace === from.namespace) &&
      spec.to.some(
        (entry) => entry.group === (to.group ?? "") && entry.kind === to.kind && (entry.name === undefined || entry.name === to.name),
      ),
  );
}

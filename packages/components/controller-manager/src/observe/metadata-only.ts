import type { KubeObject } from "@lenj/client";
import type { metav1 } from "@lenj/proto/k8s";

/** Of the object before. Lists come by namespace and name, so that the dependents of one owner follow each other. */
let last: metav1.ObjectMeta = {};

/** Of resources that only the collector watches, nothing else is kept in memory, and what neighbours have in common only once. */
export function metadataOnly(object: KubeObject): KubeObject {
  const { name, uid, resourceVersion, finalizers, deletionTimestamp, namespace: place, ownerReferences: owners } = object.metadata ?? {};
  const namespace = place === last.namespace ? last.namespace : place;
  const ownerReferences = areSame(owners, last.ownerReferences) ? last.ownerReferences : owners;
  last = { name, namespace, uid, resourceVersion, ownerReferences, finalizers, deletionTimestamp };
  return { metadata: last };
}

type Owners = readonly metav1.OwnerReference[] | undefined;
const ownerFields = ["uid", "name", "kind", "apiVersion", "controller", "blockOwnerDeletion"] as const;

function areSame(these: Owners, those: Owners): boolean {
  if (these === undefined || these.length !== those?.length) return false;
  return these.every((owner, position) => ownerFields.every((field) => owner[field] === those[position]?.[field]));
}

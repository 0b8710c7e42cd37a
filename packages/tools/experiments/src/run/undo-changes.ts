// How to restore an object that existed before a run. Pure.
import { canonicalQuantity, isJSONObject, type JSONObject, type JSONValue, Quantity } from "@lenj/apimachinery";
import { type KubeObject, objectName } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);

/** RFC 7386 */
function createMergePatch(from: JSONObject, to: JSONObject): JSONObject {
  const entries = Object.keys({ ...from, ...to }).flatMap((key): [string, JSONValue][] => {
    const [old, wanted = null] = [from[key], to[key]];
    if (isSame(old ?? null, wanted)) return [];
    if (!isJSONObject(old) || !isJSONObject(wanted)) return [[key, wanted]];
    const inner = createMergePatch(old, wanted);
    return Object.keys(inner).length === 0 ? [] : [[key, inner]];
  });
  return Object.fromEntries(entries);
}

function desiredStateOf(object: KubeObject): JSONObject {
  const { status: _, metadata, ...rest } = object as KubeObject & { status?: unknown };
  const { labels = {}, annotations = {}, finalizers, ownerReferences } = metadata ?? {};
  return { ...rest, metadata: { labels, annotations, finalizers, ownerReferences } } as object as JSONObject;
}

/** A JSON merge patch that sets only the fields that differ. Undefined if none does. */
export function planUndo(original: KubeObject, changed: KubeObject): JSONObject | undefined {
  const patch = createMergePatch(desiredStateOf(changed), desiredStateOf(original));
  return Object.keys(patch).length === 0 ? undefined : patch;
}

const sizeOf = (claim: KubeObject): string =>
  canonicalQuantity((claim as corev1.PersistentVolumeClaim).spec?.resources?.requests?.["storage"] ?? 0);
const isImmutable = (object: KubeObject): boolean => (object as corev1.ConfigMap).immutable === true;
const storageVersionOf = (crd: KubeObject): string | undefined =>
  (crd as { spec?: { versions?: { name: string; storage?: boolean }[] } }).spec?.versions?.find(({ storage }) => storage)?.name;

/** What applying `manifest` would change that the API server does not allow to change back. */
function findOneWayChange(existing: KubeObject, manifest: KubeObject): string | undefined {
  switch (existing.kind) {
    case "PersistentVolumeClaim":
      return Quantity.parse(sizeOf(existing)).compare(Quantity.parse(sizeOf(manifest))) >= 0 ? undefined : "size";
    case "ConfigMap":
    case "Secret":
      return isImmutable(manifest) && !isImmutable(existing) ? "`immutable`" : undefined;
    case "CustomResourceDefinition":
      return storageVersionOf(existing) === storageVersionOf(manifest) ? undefined : "storage version";
    default:
      return undefined;
  }
}

export const canChangeOneWay = ({ kind = "" }: KubeObject): boolean =>
  ["PersistentVolumeClaim", "ConfigMap", "Secret", "CustomResourceDefinition"].includes(kind);

/** A sentence about the first of `existing` that `manifests` would change for good. */
export function findLastingChange(manifests: readonly KubeObject[], existing: readonly KubeObject[]): string | undefined {
  for (const object of existing) {
    const { kind, metadata } = object;
    const manifest = manifests.find(
      (one) =>
        one.kind === kind && one.metadata?.name === metadata?.name && (!metadata?.namespace || objectName(one) === objectName(object)),
    );
    const field = manifest && findOneWayChange(object, manifest);
    if (field !== undefined)
      return `The ${field} of the existing ${kind} ${objectName(object)} would change, which cannot be undone. Let the experiment create its own, or change it yourself first.`;
  }
  return undefined;
}

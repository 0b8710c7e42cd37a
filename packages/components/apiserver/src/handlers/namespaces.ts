// How namespaces end: first terminating, emptied by their controller, gone when spec.finalizers and metadata.finalizers are.
// Source: pkg/registry/core/namespace/storage/storage.go.
import {
  beforeDelete,
  type DeleteOptions,
  formatTime,
  isReadyForRemoval,
  metadataOf,
  newConflict,
  type ResourceDeclaration,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { preconditionText } from "../registry/preconditions.js";
import type { ResourceExtension } from "./extension.js";

type ObjectMeta = ReturnType<typeof metadataOf>;

export function createNamespaceExtension(declaration: ResourceDeclaration): ResourceExtension {
  return {
    beforeDelete(object, options, context) {
      const namespace = object as corev1.Namespace;
      const meta = metadataOf(object);
      pinIdentity(meta, options);
      if (meta.deletionTimestamp) return hasContent(namespace) ? "pending" : beforeDelete(declaration, object, options, context);
      meta.deletionTimestamp = formatTime(context.clock.wallMs());
      namespace.status = { ...namespace.status, phase: "Terminating" };
      applyPropagation(meta, options);
      return "update";
    },
    isReadyForRemoval: (object) => isReadyForRemoval(object) && !hasContent(object as corev1.Namespace),
  };
}

function hasContent({ spec }: corev1.Namespace): boolean {
  return (spec?.finalizers ?? []).length > 0;
}

function pinIdentity({ name = "", uid, resourceVersion }: ObjectMeta, options: DeleteOptions): void {
  const wanted = (options.preconditions = { uid, ...options.preconditions });
  const refuse = (text: string): Error => newConflict({ group: "", resource: "namespaces" }, name, text);
  if (wanted.uid !== undefined && wanted.uid !== uid) throw refuse(preconditionText("UID", wanted.uid, uid));
  if (wanted.resourceVersion !== undefined && wanted.resourceVersion !== resourceVersion)
    throw refuse(preconditionText("ResourceVersion", wanted.resourceVersion, resourceVersion));
}

/** Unlike for other kinds, `orphanDependents: false` means foreground deletion. */
function applyPropagation(meta: ObjectMeta, { orphanDependents, propagationPolicy }: DeleteOptions): void {
  const policy = typeof orphanDependents === "boolean" ? (orphanDependents ? "Orphan" : "Foreground") : propagationPolicy;
  if (!policy) return;
  const finalizers = (meta.finalizers ?? []).filter((finalizer) => finalizer !== "orphan" && finalizer !== "foregroundDeletion");
  if (policy !== "Background") finalizers.push(policy === "Orphan" ? "orphan" : "foregroundDeletion");
  if (finalizers.length > 0) meta.finalizers = finalizers;
  else delete meta.finalizers;
}

// Which owners a change of an object concerns. Source: the addPod/updatePod handlers of pkg/controller's workload controllers.
import type { Selector } from "@lenj/apimachinery";
import { type Informer, type KubeObject, objectName } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";

/** A pod that loses its controller while it terminates starts no reconcile. */
export const isNoLeavingOrphan = (_: unknown, after: KubeObject | undefined): boolean =>
  after?.metadata?.deletionTimestamp === undefined || controllerOf(after) !== undefined;

/** The object's controller, where it is one of these; for an orphan all that select it and may adopt it. */
export function ownerNames<T extends KubeObject>(
  owners: Informer<T>,
  kind: string,
  selectorOf: (owner: T) => Selector,
): (object: KubeObject) => readonly string[] {
  return (object) => {
    const { namespace, labels } = object.metadata ?? {};
    const reference = controllerOf(object);
    if (reference !== undefined) {
      const owner = reference.kind === kind ? owners.lister.get(namespace, reference.name) : undefined;
      return owner?.metadata?.uid === reference.uid ? [objectName({ metadata: { namespace, name: reference.name } })] : [];
    }
    if (labels === undefined) return [];
    return owners.lister
      .list(namespace)
      .filter((owner) => selectorOf(owner).matches(labels))
      .map(objectName);
  };
}

// Adds the reconciles that keep failing to a chain of causes. Pure.
import { type KubeObject, objectName, resources } from "@lenj/client";
import { describeFailingReconcile } from "@lenj/lab";
import type { Cause } from "./cause.js";
import type { ClusterView } from "./view.js";

/** A kind in any case, and "namespace/name". */
type Subject = readonly [kind: string, object: string];

/**
 * Each failure appears once, at the deepest link about its object. An object also depends on its namespace, for the default ServiceAccount
 * and the root CA, and a Deployment depends on its old ReplicaSets too.
 */
export function withFailingReconciles(root: Cause, kind: string, object: KubeObject, view: ClusterView): Cause {
  const remaining = new Set(view.lab?.failingReconciles);
  const visit = (cause: Cause, more: readonly Subject[] = []): Cause => {
    const causes = (cause.causes ?? []).map((next) => visit(next));
    const subjects = [...subjectsOf(cause), ...more];
    const own = [...remaining].filter((failure) =>
      subjects.some(([kind, name]) => kind.toLowerCase() === failure.kind.toLowerCase() && ["", name].includes(failure.object)),
    );
    for (const failure of own) remaining.delete(failure);
    const all: Cause[] = [...own.map((failure) => ({ code: "unreconciled" as const, text: describeFailingReconcile(failure) })), ...causes];
    return all.length === 0 ? cause : { ...cause, causes: all };
  };
  const { namespace } = object.metadata ?? {};
  const cause = visit(root, [
    [kind, objectName(object)],
    ...(namespace === undefined ? [] : [["Namespace", namespace] as const]),
    // The failures of kinds that cannot be asked about show here.
    ...(kind === "namespace" ? [...remaining].filter((one) => one.object.startsWith(`${objectName(object)}/`)) : []).map(
      (one): Subject => [one.kind, one.object],
    ),
    ...view.ownedBy(resources.replicaSets, object).map((set): Subject => ["ReplicaSet", objectName(set)]),
  ]);
  const error = view.lab?.failingReconcilesError;
  if (error === undefined) return cause;
  return { ...cause, notChecked: [cause.notChecked, `whether a controller keeps failing (${error})`].filter(Boolean).join("; ") };
}

function subjectsOf({ decidedBy }: Cause): Subject[] {
  const { kind: [kind = "Pod"] = [], pod = [], object = pod } = decidedBy?.fields ?? {};
  return object.map((name) => [kind, name]);
}

// Why a namespace stays Terminating. Pure.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { type Cause, conditionCause } from "./cause.js";
import { whyPod } from "./pod.js";
import type { ClusterView } from "./view.js";

const objectsMax = 10;

/** For a terminating namespace, `view` has the objects of every resource in it. */
export function whyNamespace({ metadata, spec, status }: corev1.Namespace, view: ClusterView): Cause {
  const { name = "", deletionTimestamp, finalizers = [] } = metadata ?? {};
  if (deletionTimestamp === undefined) return { code: "state", text: `namespace ${name} is Active`, notChecked: "the objects in it" };
  const pods = new Set<unknown>(view.list(resources.pods, name));
  const remaining = [...view.objects]
    .filter(([resource]) => !/^events(\.|$)/.test(resource))
    .flatMap(([resource, objects]) =>
      objects.filter((object) => object.metadata?.namespace === name).map((object) => ({ resource, object })),
    );
  const objectCauses = remaining.slice(0, objectsMax).map(({ resource, object }): Cause => {
    if (pods.has(object)) return whyPod(object as corev1.Pod, view);
    const [about, own = []] = [`${resource}/${object.metadata?.name ?? ""}`, object.metadata?.finalizers];
    if (own.length === 0) return { code: "waiting", text: `${about} has not been deleted yet` };
    return {
      code: "blocked",
      text: `${about} waits for its finalizers: ${own.join(", ")}`,
      remedies: [`if no controller will remove them: kubectl -n ${name} patch ${about} --type=merge -p '{"metadata":{"finalizers":null}}'`],
    };
  });
  const conditions = (status?.conditions ?? []).filter((condition) => condition.status === "True").map(conditionCause);
  const foreign = [...finalizers, ...(spec?.finalizers ?? []).filter((finalizer) => finalizer !== "kubernetes")];
  const causes: Cause[] = [
    ...objectCauses,
    ...(remaining.length > objectsMax ? [{ code: "more" as const, text: `and ${remaining.length - objectsMax} more objects` }] : []),
    ...foreign.map((finalizer) => ({ code: "blocked" as const, text: `the namespace itself waits for its finalizer ${finalizer}` })),
    ...conditions,
  ];
  return {
    code: "state",
    text: `namespace ${name} is Terminating`,
    since: deletionTimestamp,
    causes:
      causes.length > 0
        ? causes
        : [{ code: "unreconciled", text: "the controller-manager has not finalized it yet: `lenj status` shows whether it runs" }],
  };
}

// Compares the API objects after an attempt with those before it. Pure.
import { type KubeObject, objectName, type ServedResource } from "@lenj/client";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";

export interface Listed {
  readonly resource: ServedResource;
  readonly object: KubeObject;
}

export interface ResetPlan {
  /** What cannot be brought back, because an object gets its UID only once. */
  readonly missing: readonly Listed[];
  /** What is new or changed. Controllers and the lab may still be undoing it. */
  readonly differing: readonly Listed[];
  /** The new objects that must be deleted now. */
  readonly doomed: readonly Listed[];
  /** The new namespaces that are terminating and empty. Their controller would wait five seconds before it finalizes them. */
  readonly emptied: readonly Listed[];
}

/** The least that lets a kubelet confirm the end of a pod. */
export const graceSeconds = 1;

const uidOf = ({ object }: Listed): string | undefined => object.metadata?.uid;
const isBuiltIn = ({ resource }: Listed, kind: string): boolean => resource.group === "" && resource.kind === kind;
/** The lab's components renew these. */
const isHeartbeat = ({ resource, object }: Listed): boolean =>
  resource.group === "coordination.k8s.io" && ["kube-system", "kube-node-lease"].includes(object.metadata?.namespace ?? "");

export const describeListed = ({ resource, object }: Listed): string => `${resource.kind} ${objectName(object)}`;

/** Without what records only that something was written, and the status of nodes and pods, which the lab's own status covers. */
function contentOf(listed: Listed): string {
  if (isBuiltIn(listed, "Event") || isHeartbeat(listed)) return "";
  const { metadata, status, ...rest } = listed.object as corev1.Node;
  const { labels, annotations = {}, finalizers, ownerReferences, deletionTimestamp } = metadata ?? {};
  const { "endpoints.kubernetes.io/last-change-trigger-time": _, ...notes } = annotations;
  const observed = isBuiltIn(listed, "Node") ? [status?.capacity, status?.allocatable] : isBuiltIn(listed, "Pod") ? undefined : status;
  return JSON.stringify([rest, labels, notes, finalizers, ownerReferences, deletionTimestamp, observed]);
}

/** The controller manager creates the account of a controller when that first needs it. Its role exists from the start. */
function controllerAccountsOf(before: readonly Listed[]): Set<string> {
  const bindings = before.filter(({ resource }) => resource.kind === "ClusterRoleBinding");
  const subjects = bindings.flatMap(({ object }) => (object as rbacv1.ClusterRoleBinding).subjects ?? []);
  return new Set(subjects.flatMap(({ namespace, name }) => (namespace === "kube-system" ? `${namespace}/${name}` : [])));
}

/** `now` has all objects of the resources that were `relisted`. The others count as unchanged. */
export function planReset(before: readonly Listed[], now: readonly Listed[], relisted: readonly ServedResource[]): ResetPlan {
  const earlier = new Map(before.map((one) => [uidOf(one), one]));
  const accounts = controllerAccountsOf(before);
  const differing = now.filter((one) => {
    const original = earlier.get(uidOf(one));
    if (original !== undefined) return contentOf(original) !== contentOf(one);
    return !(isBuiltIn(one, "ServiceAccount") && accounts.has(objectName(one.object)));
  });
  const added = differing.filter((one) => !earlier.has(uidOf(one)));
  const isDoomed = (one: Listed): boolean => {
    const { deletionTimestamp, deletionGracePeriodSeconds = Number.POSITIVE_INFINITY } = one.object.metadata ?? {};
    if (isBuiltIn(one, "Pod")) return deletionGracePeriodSeconds > graceSeconds;
    // The provisioner deletes a volume together with its files.
    return deletionTimestamp === undefined && !isBuiltIn(one, "PersistentVolume");
  };
  const inhabited = new Set(differing.map(({ object }) => object.metadata?.namespace));
  const isEmptied = (one: Listed): boolean => isBuiltIn(one, "Namespace") && !isDoomed(one) && !inhabited.has(one.object.metadata?.name);
  const present = new Set(now.map(uidOf));
  // Events expire.
  const missing = before.filter((one) => relisted.includes(one.resource) && !present.has(uidOf(one)) && !isBuiltIn(one, "Event"));
  return { missing, differing, doomed: added.filter(isDoomed), emptied: added.filter(isEmptied) };
}

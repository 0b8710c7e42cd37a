// The pod templates that a StatefulSet or DaemonSet had, each kept as a ControllerRevision: a patch that brings it back.
//
// TR1. The patch and, for StatefulSets, the hash are byte for byte upstream's, so that a change of the controller-manager starts no rollout.
// Source: pkg/controller/history/controller_history.go.

import { type JSONObject, semanticEqual } from "@lenj/apimachinery";
import { canonicalJSON, defined } from "@lenj/base";
import { isAlreadyExists, resources } from "@lenj/client";
import type { Action, ActionFailure } from "@lenj/controller-runtime";
import type { appsv1, corev1, metav1 } from "@lenj/proto/k8s";
import { fnv1, safeEncode } from "./template-hash.js";

/** On pods: the revision that they were made from. */
export const REVISION_LABEL = "controller-revision-hash";

interface TemplatePatch {
  readonly spec: { readonly template: corev1.PodTemplateSpec & { readonly $patch?: "replace" } };
}

/** What `kubectl rollout undo` sends to bring the template back. */
export function revisionData(template: corev1.PodTemplateSpec): JSONObject {
  const patch: TemplatePatch = { spec: { template: { $patch: "replace", ...template } } };
  return JSON.parse(canonicalJSON(patch)) as JSONObject;
}

export function revisionOf(
  set: appsv1.DaemonSet | appsv1.StatefulSet,
  own: { name: string; labels: Record<string, string>; owner: metav1.OwnerReference },
  revision: number,
): appsv1.ControllerRevision {
  const { namespace, annotations = {} } = set.metadata ?? {};
  const template = set.spec?.template ?? {};
  const labels = { ...template.metadata?.labels, ...own.labels };
  const metadata = defined({ name: own.name, namespace, labels, annotations: { ...annotations }, ownerReferences: [own.owner] });
  return { apiVersion: "apps/v1", kind: "ControllerRevision", metadata, data: revisionData(template), revision };
}

/** Undefined: the revision holds something else. */
export function templateOf({ data }: appsv1.ControllerRevision): corev1.PodTemplateSpec | undefined {
  const patched = (data as Partial<TemplatePatch> | undefined)?.spec?.template;
  if (patched === undefined) return undefined;
  const { $patch: _, ...template } = patched;
  return template;
}

export function holdsTemplate(revision: appsv1.ControllerRevision, template: corev1.PodTemplateSpec): boolean {
  const held = templateOf(revision);
  return held !== undefined && semanticEqual(held, template);
}

/** Upstream: HashControllerRevision, over JSON as Go writes it. */
export function revisionHash(data: object, collisionCount: number): string {
  const text = canonicalJSON(data).replace(/[<>&\u2028\u2029]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);
  return safeEncode(fnv1(text + String(collisionCount)));
}

/** Oldest first. */
export function byRevision(a: appsv1.ControllerRevision, b: appsv1.ControllerRevision): number {
  const textOf = ({ metadata }: appsv1.ControllerRevision): string => `${metadata?.creationTimestamp ?? ""} ${metadata?.name ?? ""}`;
  return a.revision - b.revision || (textOf(a) < textOf(b) ? -1 : 1);
}

/** `revision` with the number that makes it the newest. */
export function renumbered(revision: appsv1.ControllerRevision, number: number, because: string): Action {
  const object: appsv1.ControllerRevision = { ...revision, revision: number };
  return { verb: "update", resource: resources.controllerRevisions, object, because };
}

/** Deletes the oldest of the revisions that nobody uses. */
export function forgetRevisions(
  revisions: readonly appsv1.ControllerRevision[],
  count: number,
  isUsed: (revision: appsv1.ControllerRevision) => boolean,
): Action[] {
  return [...revisions]
    .sort(byRevision)
    .filter((revision) => !isUsed(revision))
    .slice(0, Math.max(0, count))
    .map((object) => ({ verb: "delete", resource: resources.controllerRevisions, object, because: "revisionHistoryLimit is exceeded" }));
}

export type RevisionNamed = (name: string) => appsv1.ControllerRevision | undefined;

/** A revision that has the name and the template already is used as it is, whoever controls it. */
export function createRevision(
  object: appsv1.ControllerRevision,
  template: corev1.PodTemplateSpec,
  revisionNamed: RevisionNamed,
): Action[] {
  const existing = revisionNamed(object.metadata?.name ?? "");
  if (existing !== undefined && holdsTemplate(existing, template)) return [];
  return [{ verb: "create", resource: resources.controllerRevisions, object, because: "no revision has the current pod template" }];
}

/**
 * The status of a set whose current revision could not be stored: its generation does not count as observed. If another template has the
 * revision's name, a higher collision count gives the next attempt another one.
 */
export function statusWithoutRevision(
  { spec, status }: appsv1.DaemonSet | appsv1.StatefulSet,
  { action, error }: ActionFailure,
  revisionNamed: RevisionNamed,
): object | undefined {
  const existing = isAlreadyExists(error) ? revisionNamed(action.object.metadata?.name ?? "") : undefined;
  if (existing === undefined || holdsTemplate(existing, spec?.template ?? {})) return undefined;
  return { ...status, collisionCount: (status?.collisionCount ?? 0) + 1 };
}

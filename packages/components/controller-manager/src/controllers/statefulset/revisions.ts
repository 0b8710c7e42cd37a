// Which templates the pods of a StatefulSet are made from: the one they had, and the one they get. Pure.
// Source: pkg/controller/statefulset/stateful_set_control.go getStatefulSetRevisions, truncateHistory.
import type { Action } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { controllerReference } from "../../core/owner.js";
import {
  byRevision,
  createRevision,
  forgetRevisions,
  holdsTemplate,
  REVISION_LABEL,
  type RevisionNamed,
  renumbered,
  revisionData,
  revisionHash,
  revisionOf,
  templateOf,
} from "../../core/template-revisions.js";
import { STATEFUL_SET_KIND } from "./identity.js";

const HASH_LABEL = "controller.kubernetes.io/hash";
/** As long as a name may be, with room for the hash. */
const PREFIX_MAX = 223;

export interface Revision {
  readonly name: string;
  readonly template: corev1.PodTemplateSpec;
}

export interface SetRevisions {
  /** What pods have that are not updated yet. */
  readonly current: Revision;
  readonly update: Revision;
  /** Brings about what `update` names. */
  readonly actions: readonly Action[];
  readonly forget: readonly Action[];
}

export function planRevisions(
  set: appsv1.StatefulSet,
  revisions: readonly appsv1.ControllerRevision[],
  pods: readonly corev1.Pod[],
  revisionNamed: RevisionNamed,
): SetRevisions {
  const sorted = [...revisions].sort(byRevision);
  const { object, actions } = updateRevision(set, sorted, revisionNamed);
  const update = { name: object.metadata?.name ?? "", template: set.spec?.template ?? {} };
  const before = sorted.find(({ metadata }) => metadata?.name === set.status?.currentRevision);
  const current = before === undefined ? update : { name: before.metadata?.name ?? "", template: templateOf(before) ?? update.template };
  const used = new Set([current.name, update.name, ...pods.map((pod) => pod.metadata?.labels?.[REVISION_LABEL] ?? "")]);
  const isUsed = ({ metadata }: appsv1.ControllerRevision): boolean => used.has(metadata?.name ?? "");
  const idle = sorted.filter((revision) => !isUsed(revision)).length;
  const limit = set.spec?.revisionHistoryLimit ?? 10;
  return { current, update, actions, forget: limit < 0 ? [] : forgetRevisions(sorted, idle - limit, isUsed) };
}

function updateRevision(
  set: appsv1.StatefulSet,
  sorted: readonly appsv1.ControllerRevision[],
  revisionNamed: RevisionNamed,
): { readonly object: appsv1.ControllerRevision; readonly actions: readonly Action[] } {
  const template = set.spec?.template ?? {};
  const newest = sorted.at(-1);
  const next = (newest?.revision ?? 0) + 1;
  const known = sorted.filter((revision) => holdsTemplate(revision, template)).at(-1);
  if (known !== undefined && known === newest) return { object: known, actions: [] };
  if (known !== undefined)
    return { object: known, actions: [renumbered(known, next, "the pod template was rolled back to this revision")] };
  const object = newRevision(set, next);
  return { object, actions: createRevision(object, template, revisionNamed) };
}

export function newRevision(set: appsv1.StatefulSet, revision: number): appsv1.ControllerRevision {
  const hash = revisionHash(revisionData(set.spec?.template ?? {}), set.status?.collisionCount ?? 0);
  const name = `${(set.metadata?.name ?? "").slice(0, PREFIX_MAX)}-${hash}`;
  return revisionOf(set, { name, labels: { [HASH_LABEL]: hash }, owner: controllerReference(set, STATEFUL_SET_KIND) }, revision);
}

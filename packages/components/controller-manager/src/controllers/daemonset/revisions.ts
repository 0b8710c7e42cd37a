// The templates that a DaemonSet had. Pure. Source: pkg/controller/daemon/update.go constructHistory, cleanupHistory.
import { resources } from "@lenj/client";
import type { Action } from "@lenj/controller-runtime";
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { controllerReference } from "../../core/owner.js";
import { templateHash } from "../../core/template-hash.js";
import {
  byRevision,
  createRevision,
  forgetRevisions,
  holdsTemplate,
  REVISION_LABEL,
  type RevisionNamed,
  renumbered,
  revisionOf,
} from "../../core/template-revisions.js";
import { DAEMON_SET_KIND } from "./daemon-pods.js";

export interface DaemonRevisions {
  /** What pods of the current template are labelled with. */
  readonly hash: string;
  readonly actions: readonly Action[];
  /** To be done last. */
  readonly forget: readonly Action[];
}

export function planRevisions(
  set: appsv1.DaemonSet,
  revisions: readonly appsv1.ControllerRevision[],
  pods: readonly corev1.Pod[],
  revisionNamed: RevisionNamed,
): DaemonRevisions {
  const template = set.spec?.template ?? {};
  const sorted = [...revisions].sort(byRevision);
  const old = sorted.filter((revision) => !holdsTemplate(revision, template));
  const same = sorted.filter((revision) => !old.includes(revision));
  const current = same.at(-1);
  const number = Math.max(0, ...old.map(({ revision }) => revision)) + 1;
  const used = new Set(pods.map(hashLabelOf));
  const forget = forgetRevisions(old, old.length - (set.spec?.revisionHistoryLimit ?? 10), (revision) => used.has(hashOf(revision)));
  const labelling = sorted.filter(({ metadata }) => metadata?.labels?.[REVISION_LABEL] === undefined).map(labelled);
  if (current === undefined) {
    const object = newRevision(set, number);
    return { hash: hashOf(object), actions: [...labelling, ...createRevision(object, template, revisionNamed)], forget };
  }
  const hash = hashOf(current);
  const renumbering = current.revision < number ? [renumbered(current, number, "the pod template was rolled back to this revision")] : [];
  return { hash, actions: [...renumbering, ...labelling, ...mergeRevisions(same.slice(0, -1), hash, pods)], forget };
}

function labelled(object: appsv1.ControllerRevision): Action {
  const body = { metadata: { labels: { [REVISION_LABEL]: hashOf(object) } } };
  return { verb: "patch", type: "merge", resource: resources.controllerRevisions, object, body, because: "it has no hash label" };
}

/** Several revisions of one template become one. As upstream, all pods go over to it, even those of another template. */
function mergeRevisions(duplicates: readonly appsv1.ControllerRevision[], hash: string, pods: readonly corev1.Pod[]): Action[] {
  const because = "several revisions hold the current template";
  const relabelled = duplicates.length === 0 ? [] : pods.filter((pod) => hashLabelOf(pod) !== hash);
  return [
    ...relabelled.map((object): Action => {
      const body = { metadata: { labels: { [REVISION_LABEL]: hash } } };
      return { verb: "patch", type: "merge", resource: resources.pods, object, body, because };
    }),
    ...duplicates.map((object): Action => ({ verb: "delete", resource: resources.controllerRevisions, object, because })),
  ];
}

function newRevision(set: appsv1.DaemonSet, revision: number): appsv1.ControllerRevision {
  const hash = templateHash(set.spec?.template ?? {}, set.status?.collisionCount ?? 0);
  const name = `${set.metadata?.name ?? ""}-${hash}`;
  return revisionOf(set, { name, labels: { [REVISION_LABEL]: hash }, owner: controllerReference(set, DAEMON_SET_KIND) }, revision);
}

function hashOf({ metadata }: appsv1.ControllerRevision): string {
  return metadata?.labels?.[REVISION_LABEL] ?? metadata?.name ?? "";
}

function hashLabelOf({ metadata }: corev1.Pod): string {
  return metadata?.labels?.[REVISION_LABEL] ?? "";
}

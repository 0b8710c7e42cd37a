// Which pods of a StatefulSet give way to the new template now, highest number first. Pure.
// Source: pkg/controller/statefulset/stateful_set_control.go updateStatefulSet, updateStatefulSetAfterInvariantEstablished.
import type { appsv1, corev1 } from "@lenj/proto/k8s";
import { resolveIntOrPercent } from "../../core/int-or-percent.js";
import { REVISION_LABEL } from "../../core/template-revisions.js";
import type { Member } from "./identity.js";

export interface UpdateState {
  /** Name of the revision that pods should have. */
  readonly update: string;
  readonly isUnavailable: (member: Member) => boolean;
  /** The gate MaxUnavailableStatefulSet is on. */
  readonly countsUnavailable: boolean;
  /** Outdated pods that are unavailable go at once, whatever `maxUnavailable` is. */
  readonly replacesUnavailable?: boolean;
}

export function podsToReplace(
  set: appsv1.StatefulSet,
  members: readonly Member[],
  { update, isUnavailable, countsUnavailable, replacesUnavailable }: UpdateState,
): corev1.Pod[] {
  const { type, rollingUpdate } = set.spec?.updateStrategy ?? {};
  if (type === "OnDelete") return [];
  const isOutdated = ({ pod }: Member): boolean =>
    pod.metadata?.labels?.[REVISION_LABEL] !== update && pod.metadata?.deletionTimestamp === undefined;
  const candidates = members.slice(rollingUpdate?.partition ?? 0).reverse();
  const { maxUnavailable } = rollingUpdate ?? {};
  if (!countsUnavailable) {
    // One after another; a pod that does not work anyway may go at once.
    const next = candidates.find((member) => isOutdated(member) || isUnavailable(member));
    return next !== undefined && isOutdated(next) ? [next.pod] : [];
  }
  const max = Math.max(1, resolveIntOrPercent(maxUnavailable, { total: members.length, roundUp: false, fallback: 1 }));
  const free = Math.max(0, max - members.filter(isUnavailable).length);
  const outdated = candidates.filter(isOutdated);
  const broken = replacesUnavailable === true ? outdated.filter(isUnavailable) : [];
  return [...broken, ...outdated.filter((member) => !broken.includes(member)).slice(0, free)].map(({ pod }) => pod);
}

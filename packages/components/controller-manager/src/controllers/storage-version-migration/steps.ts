// Where a migration is, and what comes next. Pure. Source: pkg/controller/storageversionmigrator.

import { formatTime } from "@lenj/apimachinery";
import type { metav1, storagemigrationv1beta1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";

export type Migration = storagemigrationv1beta1.StorageVersionMigration;

/** Each is done when the status says so, which a restart finds again: begin, fix where objects count as new, write the old ones, end. */
export type Step = "begin" | "checkpoint" | "rewrite" | "end";

/** `all`: every migration. Undefined: it is over, or its turn has not come; of those of one resource only one runs. */
export function nextStep(migration: Migration, all: readonly Migration[]): Step | undefined {
  if (isTrue(migration, "Running")) {
    if (isOver(migration)) return "end";
    return migration.status?.resourceVersion ? "rewrite" : "checkpoint";
  }
  if (isOver(migration)) return undefined;
  const rivals = all.filter((other) => other.metadata?.name !== migration.metadata?.name && isOfSameResource(other, migration));
  return rivals.some((rival) => isTrue(rival, "Running") || (!isOver(rival) && isBefore(rival, migration))) ? undefined : "begin";
}

export function isTrue({ status }: Migration, type: string): boolean {
  return status?.conditions?.some((condition) => condition.type === type && condition.status === "True") ?? false;
}

const isOver = (migration: Migration): boolean => isTrue(migration, "Succeeded") || isTrue(migration, "Failed");

export function isOfSameResource({ spec: a }: Migration, { spec: b }: Migration): boolean {
  return a?.resource.resource === b?.resource.resource && (a?.resource.group ?? "") === (b?.resource.group ?? "");
}

function isBefore({ metadata: a }: Migration, { metadata: b }: Migration): boolean {
  const [first, second] = [parseTime(a?.creationTimestamp) ?? 0, parseTime(b?.creationTimestamp) ?? 0];
  return first === second ? (a?.name ?? "") < (b?.name ?? "") : first < second;
}

export function withCondition(
  migration: Migration,
  condition: Pick<metav1.Condition, "type" | "status" | "reason" | "message">,
  nowMs: number,
): Migration {
  const known = migration.status?.conditions ?? [];
  const next = { ...condition, lastTransitionTime: formatTime(nowMs) };
  const conditions = known.some(({ type }) => type === next.type)
    ? known.map((one) => (one.type === next.type ? next : one))
    : [...known, next];
  return { ...migration, status: { ...migration.status, conditions } };
}

/** Resource versions of one resource are numbers, of any length. */
export function isNewer(version: string, than: string): boolean {
  return version.length === than.length ? version > than : version.length > than.length;
}

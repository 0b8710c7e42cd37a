// How the owners of an object's fields change with a write.
//
// W1. Whoever changes a field without applying it takes it from all others; nobody is asked.
// W2. Whoever applies a field that others own shares it where the value is the same, and conflicts where it is another, unless by force.
// W3. What is gone from the object has no owner.
// Source: sigs.k8s.io/structured-merge-diff merge/update.go; k8s.io/apimachinery pkg/util/managedfields/internal.
import { equalJSON } from "@lenj/base";
import { type Comparison, compare, filtered } from "./compare.js";
import { difference, type FieldSet, intersection, isEmptySet, isSameSet, setOfFields, union } from "./field-set.js";
import { merge } from "./merge.js";
import { claimedFields } from "./owned-fields.js";
import { capUpdaters, dropEmpty, identityOf, type Owner, type Owners, type Writer } from "./owners.js";
import { prune, type Versions } from "./prune.js";
import { reconcile } from "./reconcile.js";
import type { Typed } from "./values.js";

export interface Change {
  /** In the writer's version, as is `next`; without managedFields. */
  readonly old: Typed;
  readonly next: Typed;
  readonly versions: Versions;
  readonly writer: Writer;
  /** RFC 3339. Called only for an entry that gets a new time. */
  readonly now: () => string;
}

/** Someone else's fields that a configuration would change. */
export interface Conflict {
  readonly owner: Owner;
  readonly fields: FieldSet;
}

export class ApplyConflicts extends Error {
  readonly code = "CONFLICTS";

  constructor(readonly conflicts: readonly Conflict[]) {
    super("conflict with other field managers");
  }
}

/** Fields that nobody owns: they name the object, or belong to the server. */
const nobodysFields = setOfFields([
  ["apiVersion"],
  ["kind"],
  ["metadata"],
  ...["name", "namespace", "creationTimestamp", "selfLink", "uid", "clusterName", "generation", "managedFields", "resourceVersion"].map(
    (name) => ["metadata", name],
  ),
]);

/** The owners after a create, update or patch. */
export function ownersAfterUpdate(owners: Owners, change: Change): Map<string, Owner> {
  const { versions, writer, now } = change;
  const present = reconciled(owners, change.old, versions);
  const { rest, comparison } = takeChanged(present, change);
  const gained = difference(union(comparison.modified, comparison.added), nobodysFields);
  if (!isEmptySet(gained)) {
    const identity = identityOf(writer);
    const before = rest.get(identity);
    rest.set(identity, { ...writer, time: now(), fields: before === undefined ? gained : union(gained, before.fields) });
  }
  capUpdaters(rest);
  return rest;
}

export interface Applied {
  /** The live object itself when the configuration changed nothing. */
  readonly object: Typed;
  readonly owners: Map<string, Owner>;
}

/** Lays `config` over `live`. Throws ApplyConflicts, or TypeMismatch for a live object that does not fit its type. */
export function apply(
  owners: Owners,
  live: Typed,
  config: Typed,
  request: Pick<Change, "versions" | "writer" | "now"> & { readonly force: boolean },
): Applied {
  const { versions, writer, force, now } = request;
  const identity = identityOf(writer);
  const present = reconciled(owners, live, versions);
  const last = present.get(identity);
  const named = claimedFields(config);
  const claim = versions.written?.(named, writer.apiVersion) ?? named;
  present.set(identity, { ...writer, time: last?.time, fields: claim });
  const object = prune(merge(live, config), { owners: present, last, apiVersion: writer.apiVersion, versions });
  const { rest, conflicts } = takeChanged(present, { old: live, next: object, versions, writer }, identity);
  if (conflicts.length > 0 && !force) throw new ApplyConflicts(conflicts);
  const isUnchanged = equalJSON(live.value, object.value);
  const own = rest.get(identity);
  if (own !== undefined) rest.set(identity, claimant(own, last, isUnchanged ? () => own.time : now));
  dropEmpty(rest);
  return { object: isUnchanged ? live : object, owners: rest };
}

/** Who applies the same fields again keeps the set that is stored. */
function claimant(own: Owner, last: Owner | undefined, timeOf: () => string | undefined): Owner {
  const fields = difference(own.fields, nobodysFields);
  const time = isEmptySet(fields) ? undefined : timeOf();
  return last !== undefined && isSameSet(fields, last.fields) ? { ...last, apiVersion: own.apiVersion, time } : { ...own, time, fields };
}

const nothing: Comparison = { added: {}, modified: {}, removed: {} };

/** Brings the sets to the types of today. Versions that are served no more have no owners. */
function reconciled(owners: Owners, live: Typed, versions: Versions): Map<string, Owner> {
  const out = new Map<string, Owner>();
  for (const [identity, owner] of owners) {
    const shape = versions.convert(live, owner.apiVersion)?.shape;
    if (shape === undefined) continue;
    const fields = reconcile(owner.fields, shape);
    out.set(identity, fields === owner.fields ? owner : { ...owner, fields });
  }
  return out;
}

/** Takes what changed away from everybody except one. */
function takeChanged(
  owners: Owners,
  { old, next, versions, writer }: Pick<Change, "old" | "next" | "versions" | "writer">,
  except?: string,
): { rest: Map<string, Owner>; conflicts: Conflict[]; comparison: Comparison } {
  const compared = new Map<string, Comparison | undefined>();
  const comparisonIn = (apiVersion: string): Comparison | undefined => {
    if (!compared.has(apiVersion)) {
      const before = apiVersion === writer.apiVersion ? old : versions.convert(old, apiVersion, "failed to convert old object: ");
      const after = apiVersion === writer.apiVersion ? next : versions.convert(next, apiVersion, "failed to convert new object: ");
      const { written } = versions;
      compared.set(apiVersion, before && after && filtered(compare(before, after), written && ((fields) => written(fields, apiVersion))));
    }
    return compared.get(apiVersion);
  };
  const rest = new Map<string, Owner>();
  const conflicts: Conflict[] = [];
  for (const [identity, owner] of owners) {
    const comparison = identity === except ? nothing : comparisonIn(owner.apiVersion);
    if (comparison === undefined) continue;
    const changed = intersection(owner.fields, union(comparison.modified, comparison.added));
    const lost = union(changed, intersection(owner.fields, comparison.removed));
    if (!isEmptySet(changed)) conflicts.push({ owner, fields: changed });
    const fields = isEmptySet(lost) ? owner.fields : difference(owner.fields, lost);
    if (!isEmptySet(fields)) rest.set(identity, fields === owner.fields ? owner : { ...owner, fields });
  }
  return { rest, conflicts, comparison: comparisonIn(writer.apiVersion) as Comparison };
}

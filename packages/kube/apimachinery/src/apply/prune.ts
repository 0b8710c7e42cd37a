// Takes out what an applier once had in its configuration and now has not, unless somebody else owns it.
//
// P1. Only fields of the last configuration go; what nobody owns below them comes back.
// Source: sigs.k8s.io/structured-merge-diff merge/update.go prune.
import { difference, type FieldSet, intersection, isEmptySet, leaf, union } from "./field-set.js";
import { claimedFields } from "./owned-fields.js";
import { identityOf, type Owner, type Owners } from "./owners.js";
import { withNamedFields } from "./reconcile.js";
import { remove } from "./remove.js";
import type { Typed } from "./values.js";

export interface Pruning {
  /** With what the applier owns now. */
  readonly owners: Owners;
  /** What it owned before. */
  readonly last: Owner | undefined;
  /** Of the configuration. */
  readonly apiVersion: string;
  readonly versions: Versions;
}

const failed = "failed to prune fields: ";

export function prune(merged: Typed, { owners, last, apiVersion, versions }: Pruning): Typed {
  if (last === undefined || isEmptySet(last.fields) || keepsAll(owners, last)) return merged;
  const whole = versions.convert(merged, last.apiVersion, `${failed}failed to convert merged object to last applied version: `);
  if (whole === undefined) return merged;
  const had = withNamedFields(last.fields, whole.shape);
  const owned = addOwned(whole, remove(whole, had), { owners, last, versions });
  const left = versions.convert(
    owned,
    last.apiVersion,
    `${failed}failed add back dangling items: failed to convert pruned object to last applied version: `,
  );
  if (left === undefined) return merged;
  const gone = intersection(difference(allFields(whole), allFields(left)), had);
  return versions.convert(remove(whole, gone), apiVersion, failed) ?? merged;
}

/** The usual case: there is nothing to convert, and the configuration names all that it named before. */
function keepsAll(owners: Owners, last: Owner): boolean {
  const all = [...owners.values()];
  const own = owners.get(identityOf(last));
  return (
    all.every(({ apiVersion }) => apiVersion === last.apiVersion) && own !== undefined && isEmptySet(difference(last.fields, own.fields))
  );
}

/** Brings back what anybody owns, version by version; first in that of `pruned`, which may lack what a conversion needs. */
function addOwned(whole: Typed, pruned: Typed, { owners, last, versions }: { owners: Owners; last: Owner; versions: Versions }): Typed {
  const byVersion = new Map<string, FieldSet>([[last.apiVersion, leaf]]);
  for (const { apiVersion, fields } of owners.values()) byVersion.set(apiVersion, union(byVersion.get(apiVersion) ?? leaf, fields));
  let result = pruned;
  for (const [apiVersion, fields] of byVersion) {
    const context = (what: string): string =>
      `${failed}failed add back owned items: failed to convert ${what} object at version ${apiVersion}: `;
    const all = versions.convert(whole, apiVersion, context("merged"));
    const left = versions.convert(result, apiVersion, context("pruned"));
    if (all === undefined || left === undefined) continue;
    const kept = union(allFields(left), withNamedFields(fields, all.shape));
    result = remove(all, difference(allFields(all), kept));
  }
  return result;
}

function allFields(object: Typed): FieldSet {
  return withNamedFields(claimedFields(object), object.shape);
}

/** The versions in which a resource is served. */
export interface Versions {
  /** The object as `apiVersion` shows it; undefined when that is served no more. `context` begins the message of a failure. */
  convert(object: Typed, apiVersion: string, context?: string): Typed | undefined;
  /** The part of a set in that version that writes through the endpoint at hand can change; absent: all of it. */
  readonly written?: (fields: FieldSet, apiVersion: string) => FieldSet;
}

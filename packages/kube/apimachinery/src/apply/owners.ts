// metadata.managedFields as a table of owners, and back.
//
// O1. Who applies has one entry for each endpoint, whatever version it last used; who updates has one for each version.
// O2. Entries are stored appliers first, then by time; equal tables have equal entries.
// Source: k8s.io/apimachinery pkg/util/managedfields/internal/managedfields.go, capmanagers.go.
import { compareStrings } from "@lenj/base";
import type { ManagedFieldsEntry } from "../meta/object.js";
import { type FieldSet, inOrder, isEmptySet, leaf, parseFieldSet, union } from "./field-set.js";

export interface Writer {
  readonly manager: string;
  readonly operation: "Apply" | "Update";
  readonly apiVersion: string;
  /** "" for the object's own endpoint. */
  readonly subresource: string;
}

export interface Owner extends Writer {
  /** RFC 3339 in UTC with whole seconds, of the last change; undefined for who never changed anything. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
  /** From which this was read; good as long as it says the same. */
  readonly entry?: ManagedFieldsEntry;
}

/** By identity. */
export type Owners = ReadonlyMap<string, Owner>;

/** Entries of updates beyond this are put together, the oldest first. */
const updatersMax = 10;
const ancientManager = "ancient-changes";

export function identityOf({ manager, operation, apiVersion, subresource }: Writer): string {
  // As the Go implementation has it, without what is empty: conflicts are listed in the order of these texts.
  const name = manager === "" ? "" : `"manager":"${manager}",`;
  const version = operation === "Apply" ? "" : `,"apiVersion":"${apiVersion}"`;
  return `{${name}"operation":"${operation}"${version}${subresource === "" ? "" : `,"subresource":"${subresource}"`}}`;
}

/** Entries as clients and plugins give them. Throws Error for what is none. */
export function readOwners(entries: readonly ManagedFieldsEntry[] | null | undefined): Map<string, Owner> {
  return ownersOf((entries ?? []).map((entry, i) => checkedEntry(entry, i)));
}

/** Entries that the server wrote. */
export function storedOwners(entries: readonly ManagedFieldsEntry[] | undefined): Map<string, Owner> {
  return ownersOf(entries ?? []);
}

function checkedEntry(entry: ManagedFieldsEntry, position: number): ManagedFieldsEntry {
  const { operation, apiVersion, fieldsType } = entry;
  if (operation !== "Apply" && operation !== "Update") throw new Error("operation must be `Apply` or `Update`");
  if (!apiVersion) throw new Error("apiVersion must not be empty");
  if (!fieldsType) throw new Error(`missing fieldsType in managed fields entry ${position}`);
  if (fieldsType !== "FieldsV1") throw new Error(`invalid fieldsType ${JSON.stringify(fieldsType)} in managed fields entry ${position}`);
  return { ...entry, fieldsV1: inOrder(parseFieldSet(entry.fieldsV1 ?? {})) };
}

function ownersOf(entries: readonly ManagedFieldsEntry[]): Map<string, Owner> {
  const owners = new Map<string, Owner>();
  for (const entry of entries) {
    const owner: Owner = {
      manager: entry.manager ?? "",
      operation: entry.operation === "Apply" ? "Apply" : "Update",
      apiVersion: entry.apiVersion ?? "",
      subresource: entry.subresource ?? "",
      time: entry.time ?? undefined,
      fields: (entry.fieldsV1 ?? leaf) as FieldSet,
      entry,
    };
    owners.set(identityOf(owner), owner);
  }
  return owners;
}

export function writeOwners(owners: Owners): ManagedFieldsEntry[] {
  return [...owners.values()].sort(compareOwners).map((owner) => {
    const { manager, operation, apiVersion, subresource, time, fields, entry } = owner;
    const isStored = entry !== undefined && entry.fieldsV1 === fields;
    if (isStored && (entry.time ?? undefined) === time && entry.apiVersion === apiVersion) return entry;
    return {
      ...(manager !== "" && { manager }),
      operation,
      apiVersion,
      ...(time !== undefined && { time }),
      fieldsType: "FieldsV1",
      fieldsV1: isStored ? fields : inOrder(fields),
      ...(subresource !== "" && { subresource }),
    };
  });
}

function compareOwners(a: Owner, b: Owner): number {
  return (
    compareStrings(a.operation, b.operation) ||
    compareStrings(a.time ?? "", b.time ?? "") ||
    compareStrings(a.manager, b.manager) ||
    compareStrings(a.apiVersion, b.apiVersion) ||
    compareStrings(a.subresource, b.subresource)
  );
}

/** Puts the oldest updaters of one version together until there are few enough. */
export function capUpdaters(owners: Map<string, Owner>): void {
  const updaters = [...owners].filter(([, { operation }]) => operation === "Update");
  let count = updaters.length;
  if (count <= updatersMax) return;
  updaters.sort(([a, left], [b, right]) => compareStrings(left.time ?? "", right.time ?? "") || compareStrings(a, b));
  const firstOfVersion = new Map<string, string>();
  for (const [identity, owner] of updaters) {
    if (count <= updatersMax) return;
    const first = firstOfVersion.get(owner.apiVersion);
    if (first === undefined) {
      firstOfVersion.set(owner.apiVersion, identity);
      continue;
    }
    const ancient: Writer = { manager: ancientManager, operation: "Update", apiVersion: owner.apiVersion, subresource: "" };
    const bucket = identityOf(ancient);
    const before = owners.get(bucket) ?? owners.get(first);
    if (!owners.has(bucket)) owners.delete(first);
    owners.delete(identity);
    owners.set(bucket, { ...ancient, time: owner.time, fields: before === undefined ? owner.fields : union(owner.fields, before.fields) });
    count--;
  }
}

export function dropEmpty(owners: Map<string, Owner>): void {
  for (const [identity, { fields }] of owners) if (isEmptySet(fields)) owners.delete(identity);
}

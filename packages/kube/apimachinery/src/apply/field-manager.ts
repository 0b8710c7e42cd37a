// The two things an api-server does with managed fields: keep them with every write, and apply a configuration.
//
// F1. Objects that nobody tracked stay untracked until the first apply; then what is there belongs to "before-first-apply".
// Source: k8s.io/apimachinery pkg/util/managedfields/internal/{fieldmanager,skipnonapplied,stripmeta}.go.
import { attempt, equalJSON } from "@lenj/base";
import type { JSONObject, JSONValue } from "../meta/json.js";
import type { KubernetesObject, ManagedFieldsEntry } from "../meta/object.js";
import { checkType } from "./check.js";
import { clientSideManager, conflictsBesideLastApplied, withLastApplied } from "./client-side.js";
import { conflictStatus } from "./conflict-text.js";
import { type Owner, readOwners, storedOwners, type Writer, writeOwners } from "./owners.js";
import { type Applied, ApplyConflicts, apply, ownersAfterUpdate } from "./ownership.js";
import type { Versions } from "./prune.js";
import type { Shape } from "./shape.js";
import type { Typed } from "./values.js";

/** Where a write comes in. */
export interface ApplyEndpoint {
  readonly apiVersion: string;
  /** "" for the object's own. */
  readonly subresource: string;
  readonly shape: Shape;
  readonly versions: Versions;
  /** What the kind looks like before anybody wrote anything. */
  readonly blank: KubernetesObject;
}

export interface WriteMark {
  readonly manager: string;
  /** RFC 3339. Called only for an entry that gets a new time. */
  readonly now: () => string;
}

/**
 * managedFields of `next` after an update of `old` (undefined: a create). Throws Error for list elements that cannot be told apart; such an
 * object has no owners.
 */
export function trackUpdate(
  endpoint: ApplyEndpoint,
  { old, next }: { readonly old: KubernetesObject | undefined; readonly next: KubernetesObject },
  mark: WriteMark,
): ManagedFieldsEntry[] {
  const owners = presentOwners(endpoint, old, next);
  if (owners.size === 0 && old !== undefined) return [];
  const change = { old: typed(endpoint, old ?? endpoint.blank), next: typed(endpoint, next), versions: endpoint.versions, now: mark.now };
  return writeOwners(ownersAfterUpdate(owners, { ...change, writer: writerOf(endpoint, mark.manager, "Update") }));
}

/** Those that the request brings, if it may and does; else those that the object had. None when the request wants them forgotten. */
function presentOwners({ subresource }: ApplyEndpoint, old: KubernetesObject | undefined, next: KubernetesObject): Map<string, Owner> {
  const given = next.metadata?.managedFields;
  if (subresource === "" && given !== undefined && given !== null) {
    if (isReset(given)) return new Map();
    const stored = old?.metadata?.managedFields;
    if (stored !== undefined && equalJSON(given as unknown as JSONValue, stored as unknown as JSONValue)) return storedOwners(stored);
    const owners = readable(given);
    if (owners.size > 0) return owners;
  }
  return storedOwners(old?.metadata?.managedFields);
}

function isReset(entries: readonly ManagedFieldsEntry[]): boolean {
  return entries.length === 0 || (entries.length === 1 && Object.keys(entries[0] as object).length === 0);
}

function readable(entries: readonly ManagedFieldsEntry[] | undefined): Map<string, Owner> {
  return attempt(() => readOwners(entries)) ?? new Map(); // what nobody can read owns nothing
}

export interface ApplyRequest extends WriteMark {
  readonly force: boolean;
}

export interface AppliedConfiguration {
  readonly object: KubernetesObject;
  /** In more than its managedFields. */
  readonly isChanged: boolean;
}

/**
 * `config` laid over `live` (undefined: does not exist yet), with its managedFields. The result shares parts with both. If it changed, it is
 * to be decoded and defaulted like any body. Throws StatusError Conflict, or TypeMismatch for a configuration that does not fit the type.
 */
export function applyConfiguration(
  endpoint: ApplyEndpoint,
  live: KubernetesObject | undefined,
  config: KubernetesObject,
  request: ApplyRequest,
): AppliedConfiguration {
  const given: Typed = { value: config as JSONObject, shape: endpoint.shape };
  checkType(given);
  const present = typed(endpoint, live ?? endpoint.blank);
  const owners = ownersBefore(endpoint, live, present, request);
  const writer = writerOf(endpoint, request.manager, "Apply");
  const attempt = (force: boolean): Applied =>
    apply(owners, present, given, { versions: endpoint.versions, writer, now: request.now, force });
  const applied = refusing(
    () => attempt(request.force),
    present,
    request,
    () => attempt(true),
  );
  const value = request.manager === clientSideManager ? withLastApplied(applied.object.value, config as JSONObject) : applied.object.value;
  const object = value as KubernetesObject;
  const metadata = { ...object.metadata, managedFields: writeOwners(applied.owners) };
  return { object: { ...object, metadata }, isChanged: applied.object !== present };
}

function ownersBefore(endpoint: ApplyEndpoint, live: KubernetesObject | undefined, present: Typed, { now }: WriteMark): Map<string, Owner> {
  const owners = storedOwners(live?.metadata?.managedFields);
  if (owners.size > 0 || live === undefined) return owners;
  const writer = writerOf(endpoint, "before-first-apply", "Update");
  return ownersAfterUpdate(owners, { old: typed(endpoint, endpoint.blank), next: present, versions: endpoint.versions, writer, now });
}

function refusing(attempt: () => Applied, live: Typed, { manager }: WriteMark, takeOver: () => Applied): Applied {
  try {
    return attempt();
  } catch (error) {
    if (!(error instanceof ApplyConflicts)) throw error;
    const left = manager === clientSideManager ? conflictsBesideLastApplied(error.conflicts, live) : error.conflicts;
    if (left.length > 0) throw conflictStatus(left);
    return takeOver();
  }
}

function writerOf({ apiVersion, subresource }: ApplyEndpoint, manager: string, operation: Writer["operation"]): Writer {
  return { manager: manager === "" ? "unknown" : manager, operation, apiVersion, subresource };
}

/** managedFields are about the object, not of it. */
function typed({ shape }: ApplyEndpoint, object: KubernetesObject): Typed {
  if (object.metadata?.managedFields === undefined) return { value: object as JSONObject, shape };
  const { managedFields: _owners, ...metadata } = object.metadata;
  return { value: { ...object, metadata } as unknown as JSONObject, shape };
}

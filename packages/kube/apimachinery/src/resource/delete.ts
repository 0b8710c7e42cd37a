// Decides what a DELETE does. Source: k8s.io/apiserver pkg/registry/rest/delete.go, registry/generic/registry/store.go.
//
// L1. An object with a deletionTimestamp never loses it, and its grace period only shrinks.
// L2. An object is removed only when its grace period is over (0 or absent) and it has no finalizers.

import { newConflict, newInvalid } from "../errors/status-error.js";
import { type FieldError, invalid, notSupported } from "../field/field-error.js";
import { type KubernetesObject, metadataOf, type ObjectMeta } from "../meta/object.js";
import { formatTime, type RequestContext } from "./context.js";
import { kindInErrors } from "./create.js";
import type { ResourceDeclaration } from "./declaration.js";

export interface DeleteOptions {
  gracePeriodSeconds?: number | null | undefined;
  preconditions?: { uid?: string | undefined; resourceVersion?: string | undefined } | null | undefined;
  orphanDependents?: boolean | null | undefined;
  propagationPolicy?: string | null | undefined;
  dryRun?: string[] | null | undefined;
}

/**
 * remove:           take the object out of the store.
 * update:           store the object, which says that it is being deleted.
 * updateAndRemove:  both, in two writes: watchers of a kind that ends gracefully always see it terminate first.
 * pending:          its grace period runs already; answer with it, without admission.
 */
export type DeleteOutcome = "remove" | "update" | "updateAndRemove" | "pending";

export function validateDeleteOptions(options: DeleteOptions): FieldError[] {
  const errors: FieldError[] = [];
  const policy = options.propagationPolicy;
  if (policy !== undefined && policy !== null) {
    if (options.orphanDependents !== undefined && options.orphanDependents !== null) {
      errors.push(invalid("propagationPolicy", policy, "orphanDependents and deletionPropagation cannot be both set"));
    }
    if (policy !== "Foreground" && policy !== "Background" && policy !== "Orphan") {
      errors.push(notSupported("propagationPolicy", policy, ["Foreground", "Background", "Orphan", "nil"]));
    }
  }
  if ((options.dryRun ?? []).some((value) => value !== "All")) errors.push(notSupported("dryRun", options.dryRun, ["All"]));
  return errors;
}

/**
 * Applies a delete request to a copy of the stored object, in place, and puts the effective grace period into `options`.
 * Throws StatusError Invalid for bad options and Conflict for a precondition.
 */
export function beforeDelete<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  object: T,
  options: DeleteOptions,
  context: RequestContext,
): DeleteOutcome {
  const errors = validateDeleteOptions(options);
  if (errors.length > 0) throw newInvalid({ group: "meta.k8s.io", kind: "DeleteOptions" }, "", errors);
  const meta = metadataOf(object);
  checkDeletePreconditions(declaration, meta, options);
  // A negative period means one second.
  if ((options.gracePeriodSeconds ?? 0) < 0) options.gracePeriodSeconds = 1;
  const grace = applyGracePeriod(declaration, object, options, context);
  if (grace === "pending") return "pending";
  applyPropagation(declaration, meta, options);
  const hasFinalizers = (meta.finalizers ?? []).length > 0;
  if (grace === "set") return hasFinalizers || meta.deletionGracePeriodSeconds !== 0 ? "update" : "updateAndRemove";
  if (!hasFinalizers) return "remove";
  markDeleting(meta, context);
  return "update";
}

/** True when an update left an object that was waiting for its finalizers with none: it is to be removed. Source: store.go deleteWithoutFinalizers. */
export function isReadyForRemoval(object: KubernetesObject): boolean {
  const meta = object.metadata ?? {};
  return Boolean(meta.deletionTimestamp) && (meta.finalizers ?? []).length === 0 && (meta.deletionGracePeriodSeconds ?? 0) === 0;
}

/** Throws StatusError Conflict. */
export function checkDeletePreconditions(
  declaration: Pick<ResourceDeclaration, "gvk" | "storage">,
  meta: ObjectMeta,
  options: DeleteOptions,
): void {
  const wanted = options.preconditions;
  if (wanted === undefined || wanted === null) return;
  const subject = { group: kindInErrors(declaration).group, resource: declaration.gvk.kind };
  if (wanted.uid !== undefined && wanted.uid !== meta.uid) {
    throw newConflict(
      subject,
      meta.name ?? "",
      `the UID in the precondition (${wanted.uid}) does not match the UID in record (${meta.uid ?? ""}). The object might have been deleted and then recreated`,
    );
  }
  if (wanted.resourceVersion !== undefined && wanted.resourceVersion !== meta.resourceVersion) {
    throw newConflict(
      subject,
      meta.name ?? "",
      `the ResourceVersion in the precondition (${wanted.resourceVersion}) does not match the ResourceVersion in record (${meta.resourceVersion ?? ""}). The object might have been modified`,
    );
  }
}

/** Sets or takes away the garbage collector's two finalizers. */
function applyPropagation(declaration: Pick<ResourceDeclaration, "defaultDeletionPolicy">, meta: ObjectMeta, options: DeleteOptions): void {
  if (declaration.defaultDeletionPolicy === "Unsupported") return;
  const before = meta.finalizers ?? [];
  const orphan = shouldCarry("orphan", declaration.defaultDeletionPolicy, before, options);
  const foreground = shouldCarry("foregroundDeletion", declaration.defaultDeletionPolicy, before, options);
  const after = before.filter((finalizer) => finalizer !== "orphan" && finalizer !== "foregroundDeletion");
  if (orphan) after.push("orphan");
  if (foreground) after.push("foregroundDeletion");
  const changed = after.length !== before.length || after.some((finalizer) => !before.includes(finalizer));
  if (changed) meta.finalizers = after;
  if (meta.finalizers?.length === 0) delete meta.finalizers;
}

function shouldCarry(
  finalizer: "orphan" | "foregroundDeletion",
  byDefault: "Background" | "Orphan",
  present: readonly string[],
  options: DeleteOptions,
): boolean {
  const policy = finalizer === "orphan" ? "Orphan" : "Foreground";
  if (options.orphanDependents !== undefined && options.orphanDependents !== null)
    return finalizer === "orphan" && options.orphanDependents;
  if (options.propagationPolicy !== undefined && options.propagationPolicy !== null) return options.propagationPolicy === policy;
  // What an earlier request asked for stands until another says otherwise.
  const earlier = present.find((other) => other === "orphan" || other === "foregroundDeletion");
  if (earlier !== undefined) return earlier === finalizer;
  return finalizer === "orphan" && byDefault === "Orphan";
}

/** A grace period is any int64, a bigint among them, but RFC 3339 ends with the year 9999. */
const latestTimeMs = Date.UTC(9999, 11, 31, 23, 59, 59);

/** Whether this request set a grace period, left a running one as it is, or found none to wait for. */
type Grace = "set" | "pending" | "none";

function applyGracePeriod<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  object: T,
  options: DeleteOptions,
  context: RequestContext,
): Grace {
  const graceful = declaration.gracefulDeletion;
  if (graceful === undefined) return "none";
  const meta = metadataOf(object);
  const requested = options.gracePeriodSeconds ?? undefined;
  if (meta.deletionTimestamp) return shortenGracePeriod(meta, requested, context);
  const period = graceful.gracePeriodSeconds(object, requested, context);
  options.gracePeriodSeconds = period;
  meta.deletionTimestamp = formatTime(Math.min(context.clock.wallMs() + Number(period) * 1000, latestTimeMs));
  meta.deletionGracePeriodSeconds = period;
  if (meta.generation) meta.generation += 1;
  return "set";
}

function shortenGracePeriod(meta: ObjectMeta, requested: number | undefined, context: RequestContext): Grace {
  const current = meta.deletionGracePeriodSeconds ?? 0;
  if (current === 0) return "none";
  if (requested === undefined || requested >= current) return "pending";
  let period = requested;
  let deadlineMs = Date.parse(meta.deletionTimestamp ?? "") + (Number(requested) - Number(current)) * 1000;
  if (deadlineMs < context.clock.wallMs()) {
    deadlineMs = context.clock.wallMs();
    // Whoever runs the object still has to confirm its end, so a graceful request stays graceful.
    if (period !== 0) period = 1;
  }
  meta.deletionTimestamp = formatTime(deadlineMs);
  meta.deletionGracePeriodSeconds = period;
  return "set";
}

function markDeleting(meta: ObjectMeta, context: RequestContext): void {
  const nowMs = context.clock.wallMs();
  // Controllers see that the object's desired state changed.
  if (!meta.deletionTimestamp && meta.generation) meta.generation += 1;
  if (!meta.deletionTimestamp || Date.parse(meta.deletionTimestamp) > nowMs) meta.deletionTimestamp = formatTime(nowMs);
  meta.deletionGracePeriodSeconds = 0;
}

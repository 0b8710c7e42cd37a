// What the server does to an object before it first stores it. Source: k8s.io/apiserver pkg/registry/rest/create.go, meta.go.
import { finishSteps, invariant, type Steps } from "@lenj/base";
import { newBadRequest, newInvalid } from "../errors/status-error.js";
import type { FieldError } from "../field/field-error.js";
import { generateName, generateUID } from "../meta/generate-name.js";
import { withoutNulls } from "../meta/json.js";
import { type KubernetesObject, metadataOf, type ObjectMeta } from "../meta/object.js";
import { nameIsPathSegment } from "../validation/names.js";
import { validateFinalizerDomains, validateObjectMeta } from "../validation/object-meta.js";
import { formatTime, type RequestContext } from "./context.js";
import type { ResourceDeclaration } from "./declaration.js";

/** Upstream names the type that it has in memory, so an Event of events.k8s.io is one of the core group. */
export const kindInErrors = ({ gvk, storage }: Pick<ResourceDeclaration, "gvk" | "storage">): ResourceDeclaration["gvk"] =>
  storage?.gvk ?? gvk;

/** First step of a POST: takes away what clients may not set. */
export function wipeSystemMetadata(meta: ObjectMeta): void {
  delete meta.uid;
  delete meta.creationTimestamp;
  delete meta.deletionTimestamp;
  delete meta.deletionGracePeriodSeconds;
  delete meta.selfLink;
}

/**
 * After mutating admission: gives uid, creation time and, when asked for, a generated name. Call again with `regenerate` after a generated
 * name turned out to be taken.
 */
export function initializeNewObject(object: KubernetesObject, context: RequestContext, regenerate = false): void {
  const meta = metadataOf(object);
  meta.creationTimestamp = formatTime(context.clock.wallMs());
  meta.uid = generateUID(context.random);
  if (meta.generateName && (!meta.name || regenerate)) meta.name = generateName(meta.generateName, context.random);
}

/** Fills an empty namespace from the URL; a different one is a bad request. */
export function ensureNamespace(
  meta: ObjectMeta,
  declaration: Pick<ResourceDeclaration, "scope">,
  context: Pick<RequestContext, "namespace">,
): void {
  const expected = declaration.scope === "Namespaced" ? context.namespace : "";
  if ((meta.namespace ?? "") === expected) return;
  if (!meta.namespace) {
    meta.namespace = expected;
    return;
  }
  if (expected === "") {
    delete meta.namespace;
    return;
  }
  throw newBadRequest("the namespace of the provided object does not match the namespace sent on the request");
}

/**
 * Last step of a create, after mutating admission: prepares, validates and brings to normal form.
 * The object must have been through initializeNewObject. Returns the warnings for the client.
 * Throws StatusError Invalid with every error, or BadRequest.
 */
export function beforeCreate<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  object: T,
  context: RequestContext,
): string[] {
  prepareCreate(declaration, object, context);
  return finishSteps(validateCreateInSteps(declaration, object, context));
}

export function prepareCreate<T extends KubernetesObject>(declaration: ResourceDeclaration<T>, object: T, context: RequestContext): void {
  const meta = metadataOf(object);
  invariant(meta.uid !== undefined && meta.uid !== "", () => "cannot create: system metadata was not initialized");
  ensureNamespace(meta, declaration, context);
  if (declaration.hasGeneration) meta.generation = 1;
  declaration.strategy.prepareForCreate?.(object, context);
}

/** `found`: errors that the caller has found in the prepared object. */
export function* validateCreateInSteps<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  object: T,
  context: RequestContext,
  found: readonly FieldError[] = [],
): Steps<string[]> {
  const meta = metadataOf(object);
  const { strategy } = declaration;
  const given = declaration.definition === undefined ? withoutNulls(object) : object;
  // The kind's own messages come first; the looser rule for names is the backstop.
  const own = [
    ...found,
    ...validateObjectMeta(meta, { namespaced: declaration.scope === "Namespaced", validateName: declaration.validateName }),
    ...(declaration.needsQualifiedFinalizers === true ? validateFinalizerDomains(meta) : []),
    ...(strategy.validateInSteps ? yield* strategy.validateInSteps(given) : (strategy.validateCreate?.(given, context) ?? [])),
  ];
  if (own.length > 0) throw newInvalid(kindInErrors(declaration), meta.name ?? "", own);
  const generic = validateObjectMeta(meta, { namespaced: declaration.scope === "Namespaced", validateName: nameIsPathSegment });
  if (generic.length > 0) throw newInvalid(kindInErrors(declaration), meta.name ?? "", generic);
  const warnings = strategy.warningsOnCreate?.(given, context) ?? [];
  strategy.canonicalize?.(object);
  return warnings;
}

/** After validating admission: gives an object what upstream's storage gives it whenever it reads it. */
export function completeAsRead<T extends KubernetesObject>(declaration: ResourceDeclaration<T>, object: T, dryRun = false): void {
  if (!dryRun) delete metadataOf(object).selfLink;
  if (declaration.definition === undefined) declaration.defaults(object);
}

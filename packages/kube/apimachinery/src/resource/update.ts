// What the server does to an object before it replaces a stored one. Source: k8s.io/apiserver pkg/registry/rest/update.go.

import { finishSteps, type Steps } from "@lenj/base";
import { newInvalid } from "../errors/status-error.js";
import { type FieldError, invalid } from "../field/field-error.js";
import { withoutNulls } from "../meta/json.js";
import { type KubernetesObject, metadataOf } from "../meta/object.js";
import { nameIsPathSegment } from "../validation/names.js";
import { validateFinalizerDomains, validateObjectMeta, validateObjectMetaUpdate } from "../validation/object-meta.js";
import type { RequestContext } from "./context.js";
import { ensureNamespace, kindInErrors } from "./create.js";
import type { ResourceDeclaration, UpdateStrategy } from "./declaration.js";

/**
 * Runs after mutating admission, with both objects defaulted. `strategy` is the endpoint's: the declaration's own, or a subresource's.
 * The new object must carry the resourceVersion to be replaced (the caller fills it in for unconditional updates).
 * Raises metadata.generation where the kind says so; returns warnings; throws StatusError Invalid with every error.
 */
export function beforeUpdate<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  strategy: UpdateStrategy<T>,
  objects: { object: T; old: T; context: RequestContext },
): string[] {
  prepareUpdate(declaration, strategy, objects);
  return finishSteps(validateUpdateInSteps(declaration, strategy, objects));
}

export function prepareUpdate<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  strategy: UpdateStrategy<T>,
  objects: { object: T; old: T; context: RequestContext },
): void {
  const { object, old, context } = objects;
  const oldMeta = metadataOf(old);
  const given = metadataOf(object);
  ensureNamespace(given, declaration, context);
  assign(given, "generation", oldMeta.generation);
  strategy.prepareForUpdate?.(object, old, context);
  // Read again: the strategy may have put another metadata in its place.
  const meta = metadataOf(object);
  const mayCount = declaration.hasGeneration && strategy.keepsGeneration !== true;
  if (mayCount && declaration.generationChanges(object, old)) meta.generation = (oldMeta.generation ?? 0) + 1;
  if (!meta.uid) assign(meta, "uid", oldMeta.uid);
  if (oldMeta.creationTimestamp) meta.creationTimestamp = oldMeta.creationTimestamp;
  if (oldMeta.deletionTimestamp) meta.deletionTimestamp = oldMeta.deletionTimestamp;
  if (meta.deletionGracePeriodSeconds === undefined) assign(meta, "deletionGracePeriodSeconds", oldMeta.deletionGracePeriodSeconds);
}

/** `stored`: `old` without what reading adds to it. `found`: errors that the caller has found in the prepared object. */
export function* validateUpdateInSteps<T extends KubernetesObject>(
  declaration: ResourceDeclaration<T>,
  strategy: UpdateStrategy<T>,
  { object, old, stored = old, context }: { object: T; old: T; stored?: T; context: RequestContext },
  found: readonly FieldError[] = [],
): Steps<string[]> {
  const [meta, oldMeta] = [metadataOf(object), metadataOf(old)];
  const isCustom = declaration.definition !== undefined;
  const after = isCustom ? object : withoutNulls(object);
  yield;
  const before = isCustom ? old : withoutNulls(old);
  const asStored = (): T => (isCustom ? stored : withoutNulls(stored));
  // Custom resources have their own ratcheting, and a subresource may refuse an object as such.
  const sparesAll = !isCustom && (strategy === declaration.strategy || strategy.keepsGeneration === true);
  const errors = [
    ...found,
    ...validateObjectMeta(meta, { namespaced: declaration.scope === "Namespaced", validateName: nameIsPathSegment }),
    ...validateObjectMetaUpdate(meta, oldMeta),
    ...(meta.generateName && meta.generateName !== oldMeta.generateName ? declaration.validateName(meta.generateName, true) : []).map(
      (message) => invalid("metadata.generateName", meta.generateName, message),
    ),
    ...(declaration.needsQualifiedFinalizers === true ? validateFinalizerDomains(meta, oldMeta) : []),
    ...(yield* newErrors((changed) => kindErrors(strategy, changed, before, context), after, asStored, sparesAll)),
  ];
  if (errors.length > 0) throw newInvalid(kindInErrors(declaration), meta.name ?? "", errors);
  const warnings = strategy.warningsOnUpdate?.(after, before, context) ?? [];
  strategy.canonicalize?.(object);
  return warnings;
}

function* kindErrors<T extends KubernetesObject>(
  strategy: UpdateStrategy<T>,
  object: T,
  old: T,
  context: RequestContext,
): Steps<FieldError[]> {
  return strategy.validateInSteps ? yield* strategy.validateInSteps(object, old) : (strategy.validateUpdate?.(object, old, context) ?? []);
}

/** Leaves out the errors that the stored object has too: it was accepted by an earlier release, and must stay writable and deletable. */
function* newErrors<T>(validate: (object: T) => Steps<FieldError[]>, after: T, asStored: () => T, sparesAll: boolean): Steps<FieldError[]> {
  const errors = yield* validate(after);
  const isSpared = ({ sparesStored }: FieldError): boolean => sparesAll || sparesStored === true;
  if (!errors.some(isSpared)) return errors;
  const stored = (yield* validate(asStored())).filter(isSpared);
  return errors.filter((error) => !stored.some(({ field, body }) => field === error.field && body === error.body));
}

function assign<T extends object, K extends keyof T>(target: T, key: K, value: T[K] | undefined): void {
  if (value === undefined) delete target[key];
  else target[key] = value;
}

// Another served version of a resource. There is one set of objects and one set of rules, those of the version that is stored: every
// hook gets its objects in that form, and what it changed is shown in this version's form again.
import type { KubernetesObject } from "../meta/object.js";
import type { RequestContext } from "./context.js";
import type { ResourceDeclaration, ResourceStrategy, StorageConversion, Subresource, UpdateStrategy } from "./declaration.js";

/** `base` declares the stored version; `conversion` leads between its objects and those of `version`. */
export function defineVersion<T extends KubernetesObject>(
  base: ResourceDeclaration<never>,
  version: string,
  conversion: StorageConversion,
): ResourceDeclaration<T> {
  const stored = base as unknown as ResourceDeclaration;
  const { toStorage } = conversion;
  const gvk = { ...stored.gvk, version };
  const changing = <R>(object: KubernetesObject, change: (converted: KubernetesObject) => R): R => {
    const converted = toStorage(object);
    const result = change(converted);
    replaceContent(object, conversion.fromStorage(converted));
    return result;
  };
  const declaration: ResourceDeclaration = {
    ...stored,
    gvk,
    storage: stored.storage && { ...stored.storage, conversion },
    generationChanges: (object, old) => stored.generationChanges(toStorage(object), toStorage(old)),
    defaults: (object) => changing(object, (converted) => stored.defaults(converted)),
    strategy: { ...updateStrategy(stored.strategy, toStorage, changing), ...createHooks(stored.strategy, toStorage, changing) },
    subresources: stored.subresources.map((subresource) => convertedSubresource(subresource, { stored, gvk, toStorage, changing })),
    selectableFields: stored.selectableFields.map(({ label, value }) => ({ label, value: (object) => value(toStorage(object)) })),
    // The object of a bookmark has no name, and gets no defaults from a conversion.
    table: { ...stored.table, row: (object, nowMs) => stored.table.row(object.metadata?.name ? toStorage(object) : object, nowMs) },
    gracefulDeletion: stored.gracefulDeletion && {
      gracePeriodSeconds: (object, requested, context) =>
        stored.gracefulDeletion?.gracePeriodSeconds(toStorage(object), requested, context) ?? 0,
    },
  };
  return declaration as unknown as ResourceDeclaration<T>;
}

type ToStorage = StorageConversion["toStorage"];
type Changing = <R>(object: KubernetesObject, change: (converted: KubernetesObject) => R) => R;

function createHooks(strategy: ResourceStrategy, toStorage: ToStorage, changing: Changing): ResourceStrategy {
  const { prepareForCreate, validateCreate, warningsOnCreate } = strategy;
  return {
    ...(prepareForCreate && {
      prepareForCreate: (object: KubernetesObject, context: RequestContext) =>
        changing(object, (converted) => prepareForCreate.call(strategy, converted, context)),
    }),
    ...(validateCreate && { validateCreate: (object, context) => validateCreate.call(strategy, toStorage(object), context) }),
    ...(warningsOnCreate && { warningsOnCreate: (object, context) => warningsOnCreate.call(strategy, toStorage(object), context) }),
  };
}

function updateStrategy(strategy: UpdateStrategy, toStorage: ToStorage, changing: Changing): UpdateStrategy {
  const { prepareForUpdate, validateUpdate, warningsOnUpdate, canonicalize } = strategy;
  return {
    ...(strategy.resetFields && { resetFields: strategy.resetFields }),
    ...(strategy.keepsGeneration && { keepsGeneration: true }),
    ...(prepareForUpdate && {
      prepareForUpdate: (object, old, context) =>
        changing(object, (converted) => prepareForUpdate.call(strategy, converted, toStorage(old), context)),
    }),
    ...(validateUpdate && {
      validateUpdate: (object, old, context) => validateUpdate.call(strategy, toStorage(object), toStorage(old), context),
    }),
    ...(warningsOnUpdate && {
      warningsOnUpdate: (object, old, context) => warningsOnUpdate.call(strategy, toStorage(object), toStorage(old), context),
    }),
    ...(canonicalize && { canonicalize: (object) => changing(object, (converted) => canonicalize.call(strategy, converted)) }),
  };
}

function convertedSubresource(
  subresource: Subresource,
  tools: { stored: ResourceDeclaration; gvk: ResourceDeclaration["gvk"]; toStorage: ToStorage; changing: Changing },
): Subresource {
  const { stored, gvk, toStorage, changing } = tools;
  const { strategy, scale } = subresource;
  return {
    ...subresource,
    gvk: subresource.gvk === stored.gvk || subresource.gvk.kind === stored.gvk.kind ? gvk : subresource.gvk,
    ...(strategy && { strategy: updateStrategy(strategy, toStorage, changing) }),
    ...(scale && {
      scale: {
        replicas: (object) => scale.replicas(toStorage(object)),
        setReplicas: (object, replicas) => changing(object, (converted) => scale.setReplicas(converted, replicas)),
        statusReplicas: (object) => scale.statusReplicas(toStorage(object)),
        selector: (object) => scale.selector(toStorage(object)),
      },
    }),
  };
}

export function replaceContent(object: KubernetesObject, content: KubernetesObject): void {
  for (const field of Object.keys(object)) delete (object as Record<string, unknown>)[field];
  Object.assign(object, content);
}

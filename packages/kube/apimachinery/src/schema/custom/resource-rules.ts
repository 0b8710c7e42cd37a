// Validation of a custom resource as a whole: what an api-server asks of its objects beside their metadata.
// Source: k8s.io/apiextensions-apiserver pkg/registry/customresource/{strategy,status_strategy,validator}.go.

import { floatTextOf } from "@lenj/base";
import { type FieldError, formatBadValue, invalid } from "../../field/field-error.js";
import { isJSONObject } from "../../meta/json.js";
import type { KubernetesObject } from "../../meta/object.js";
import { isQualifiedName } from "../../validation/names.js";
import { compileRuleTree, runRules } from "./cel-rules.js";
import { Correlated } from "./correlated.js";
import { accessorError } from "./decode.js";
import { validateEmbedded } from "./embedded.js";
import { validateListTypes } from "./list-types.js";
import { noPath } from "./outcome.js";
import { type JSONSchemaProps, propertyOf } from "./props.js";
import { createValueValidation } from "./value-rules.js";

/** `spec.versions[].subresources.scale` of the definition: JSON paths such as ".spec.replicas". */
export interface CustomScalePaths {
  readonly specReplicasPath?: string | undefined;
  readonly statusReplicasPath?: string | undefined;
  readonly labelSelectorPath?: string | undefined;
}

/** All three take objects that were decoded with the version's schema, and return every error. Metadata is the caller's to check. */
export interface CustomResourceRules {
  validateCreate(object: KubernetesObject): FieldError[];
  /** What did not change since `old` is not judged again; what a rule says of it all the same is told to `warn`. */
  validateUpdate(object: KubernetesObject, old: KubernetesObject, warn?: Warn): FieldError[];
  /** For writes through the status endpoint, after everything but status was taken from `old`. */
  validateStatusUpdate(object: KubernetesObject, old: KubernetesObject, warn?: Warn): FieldError[];
}

type Warn = (text: string) => void;

/** `props` is the version's openAPIV3Schema; compile once a definition and keep it. */
export function createCustomResourceRules(props: JSONSchemaProps | undefined, scale?: CustomScalePaths): CustomResourceRules {
  const schema = props ?? {};
  const whole = createValueValidation(schema);
  const statusProps = propertyOf(schema, "status");
  const status = statusProps && createValueValidation(statusProps);
  const common = (object: KubernetesObject): FieldError[] => [...validateScale(object, scale), ...validateEmbedded(object, schema, "")];
  const listTypesIfNew = (object: KubernetesObject, old: KubernetesObject): FieldError[] => {
    const errors = validateListTypes(object, schema, "");
    return errors.length === 0 || validateListTypes(old, schema, "").length > 0 ? [] : errors;
  };
  // Rules cost time to compile, and objects of most definitions are never written.
  let rules: ReturnType<typeof compileRuleTree> | null = null;
  const withRules = (errors: FieldError[], object: KubernetesObject, before?: Correlated, warn?: Warn): FieldError[] => {
    if (rules === null) rules = compileRuleTree(schema);
    if (rules === undefined) return errors;
    if (blocksRules(errors)) return [...errors, rulesSkipped];
    const findings = runRules(rules, object, { old: before?.old, tracked: before });
    for (const warning of findings.warnings) warn?.(warning);
    return [...errors, ...findings.errors];
  };
  return {
    validateCreate: (object) =>
      withRules([...whole.validate(object, ""), ...common(object), ...validateListTypes(object, schema, "")], object),
    validateUpdate(object, old, warn) {
      const before = new Correlated(object, old, schema);
      return withRules([...whole.validate(object, "", before), ...common(object), ...listTypesIfNew(object, old)], object, before, warn);
    },
    validateStatusUpdate(object, old, warn) {
      const value = (object as Record<string, unknown>)["status"];
      const before = new Correlated(object, old, schema);
      const errors = [
        ...(value === undefined || status === undefined ? [] : status.validate(value, "status", before.field("status"))),
        ...validateScale(object, scale && { ...scale, specReplicasPath: undefined }),
        ...listTypesIfNew(object, old),
      ];
      return withRules(errors, object, before, warn);
    },
  };
}

const replicasMax = 2 ** 31 - 1;

function validateScale(object: KubernetesObject, scale: CustomScalePaths | undefined): FieldError[] {
  if (scale === undefined) return [];
  const errors: FieldError[] = [];
  for (const path of [scale.specReplicasPath, scale.statusReplicasPath]) {
    if (path === undefined) continue;
    const { value, problem, isFloat } = valueAt(object, path);
    if (problem !== undefined) errors.push(invalid(path, 0, problem));
    else if (value !== undefined && (isFloat || !Number.isInteger(value)))
      errors.push(invalid(path, 0, accessorError(path.replace(/^\./, ""), value, "int64", isFloat ? "float64" : undefined)));
    else if ((value as number) < 0) errors.push(invalid(path, value, "should be a non-negative integer"));
    else if ((value as number) > replicasMax) errors.push(invalid(path, value, `should be less than or equal to ${replicasMax}`));
  }
  if (scale.labelSelectorPath === undefined) return errors;
  const { value, problem } = valueAt(object, scale.labelSelectorPath);
  const wrong =
    value !== undefined && typeof value !== "string" ? accessorError(scale.labelSelectorPath.replace(/^\./, ""), value, "string") : problem;
  return wrong === undefined ? errors : [...errors, invalid(scale.labelSelectorPath, "", wrong)];
}

function valueAt(object: unknown, path: string): { value?: unknown; problem?: string; isFloat?: boolean } {
  const steps = path.replace(/^\./, "").split(".");
  let value = object;
  let isFloat = false;
  for (const [i, step] of steps.entries()) {
    if (value === undefined || value === null) return {};
    if (!isJSONObject(value)) return { problem: accessorError(steps.slice(0, i).join("."), value, "map[string]interface{}") };
    isFloat = floatTextOf(value, step) !== undefined;
    value = (value as Record<string, unknown>)[step];
  }
  return { value, isFloat };
}

/** Errors after which rules in CEL would only repeat what is wrong: they are not run, and this is said instead. */
export function blocksRules(errors: readonly FieldError[]): boolean {
  return errors.some(({ type }) => blocking.has(type));
}

const blocking: ReadonlySet<string> = new Set<FieldError["type"]>([
  "FieldValueNotSupported",
  "FieldValueRequired",
  "FieldValueTooLong",
  "FieldValueTooMany",
  "FieldValueTypeInvalid",
]);

export const rulesSkipped: FieldError = invalid(
  noPath,
  null,
  "some validation rules were not checked because the object was invalid; correct the existing errors to complete validation",
);

/** Warnings for finalizers that `object` has and `old` has not. */
export function finalizerWarnings(object: KubernetesObject, old?: KubernetesObject): string[] {
  const known = new Set(old?.metadata?.finalizers);
  const added = (object.metadata?.finalizers ?? []).filter((name) => !known.has(name)).sort();
  return added.flatMap((name) => {
    const head = `metadata.finalizers: ${formatBadValue(name)}: `;
    const warnings = isQualifiedName(name).map((message) => head + message);
    if (name.includes("/") || standardFinalizers.has(name)) return warnings;
    const advice = `prefer a domain-qualified finalizer name ${name.includes(".") ? "including a path (/) " : ""}to avoid accidental conflicts`;
    return [...warnings, `${head}${advice} with other finalizer writers`];
  });
}

const standardFinalizers: ReadonlySet<string> = new Set(["orphan", "foregroundDeletion", "kubernetes"]);

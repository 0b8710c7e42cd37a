// Rules about what a Job says of failures and successes. Source: kubernetes pkg/apis/batch/validation.

import {
  duplicate,
  type FieldError,
  type FieldPath,
  invalid,
  isQualifiedName,
  notSupported,
  required,
  tooLong,
  tooMany,
  validateNonNegative,
} from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { checkEach, checkOptionalOneOf, checkRule, invalidUnquoted } from "../../../validation/checks.js";

const rulesMax = 20;
const exitCodesMax = 255;
const patternsMax = 20;
const indexesTextMax = 64 * 1024;
/** They bound how long the lists of indexes in the status may get. */
const indexedMax = 100_000;
const manyCompletionsMax = 10_000;

const actions = ["Count", "FailIndex", "FailJob", "Ignore"];
const replacements = ["Failed", "TerminatingOrFailed"];

export function validatePolicies(spec: batchv1.JobSpec, path: FieldPath): FieldError[] {
  const isIndexed = spec.completionMode === "Indexed";
  const errors = isIndexed ? validateIndexed(spec, path) : validateNotIndexed(spec, path);
  if (spec.maxFailedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    errors.push(required(path.child("backoffLimitPerIndex"), "when maxFailedIndexes is specified"));
  if (spec.podFailurePolicy !== undefined)
    errors.push(...validateFailurePolicy(spec, spec.podFailurePolicy, path.child("podFailurePolicy")));
  if (spec.successPolicy !== undefined && isIndexed)
    errors.push(...validateSuccessPolicy(spec.successPolicy, spec.completions ?? 0, path.child("successPolicy")));
  const replacement = spec.podReplacementPolicy;
  const supported = spec.podFailurePolicy === undefined ? replacements : ["Failed"];
  if (replacement !== undefined && !supported.includes(replacement))
    errors.push(notSupported(path.child("podReplacementPolicy"), replacement, supported));
  return errors;
}

function validateNotIndexed(spec: batchv1.JobSpec, path: FieldPath): FieldError[] {
  if ((spec.completionMode ?? "NonIndexed") !== "NonIndexed") return [];
  return (["backoffLimitPerIndex", "maxFailedIndexes", "successPolicy"] as const)
    .filter((field) => spec[field] !== undefined)
    .map((field) => invalid(path.child(field), spec[field], "requires indexed completion mode"));
}

function validateIndexed(spec: batchv1.JobSpec, path: FieldPath): FieldError[] {
  const { parallelism = 0, completions = 0, maxFailedIndexes, backoffLimitPerIndex } = spec;
  const errors: FieldError[] = [];
  const refuse = (field: "parallelism" | "maxFailedIndexes", detail: string): void =>
    void errors.push(invalid(path.child(field), spec[field], detail));
  if (parallelism > indexedMax) refuse("parallelism", `must be less than or equal to ${indexedMax} when completion mode is Indexed`);
  if (maxFailedIndexes !== undefined && maxFailedIndexes > completions)
    refuse("maxFailedIndexes", "must be less than or equal to completions");
  if (maxFailedIndexes !== undefined && maxFailedIndexes > indexedMax)
    refuse("maxFailedIndexes", `must be less than or equal to ${indexedMax}`);
  if (completions <= indexedMax || backoffLimitPerIndex === undefined) return errors;
  const many = `must be less than or equal to ${manyCompletionsMax} when completions are above ${indexedMax} and used with backoff limit per index`;
  if (maxFailedIndexes === undefined)
    errors.push(required(path.child("maxFailedIndexes"), `must be specified when completions is above ${indexedMax}`));
  if (parallelism > manyCompletionsMax) refuse("parallelism", many);
  if ((maxFailedIndexes ?? 0) > manyCompletionsMax) refuse("maxFailedIndexes", many);
  return errors;
}

function validateFailurePolicy(spec: batchv1.JobSpec, { rules = [] }: batchv1.PodFailurePolicy, path: FieldPath): FieldError[] {
  const pod = spec.template?.spec;
  const errors = rules.length > rulesMax ? [tooMany(path.child("rules"), rules.length, rulesMax)] : [];
  const containers = new Set([...(pod?.containers ?? []), ...(pod?.initContainers ?? [])].map(({ name }) => name));
  for (const [position, rule] of rules.entries()) {
    const at = path.child("rules").index(position);
    const action = at.child("action");
    if (!rule.action) errors.push(required(action, `valid values: ${quoted(actions)}`));
    else if (!actions.includes(rule.action)) errors.push(notSupported(action, rule.action, actions));
    else if (rule.action === "FailIndex" && spec.backoffLimitPerIndex === undefined)
      errors.push(invalid(action, rule.action, "requires the backoffLimitPerIndex to be set"));
    const conditions = rule.onPodConditions ?? [];
    if (rule.onExitCodes !== undefined) errors.push(...validateExitCodes(rule.onExitCodes, containers, at.child("onExitCodes")));
    if (conditions.length > patternsMax) errors.push(tooMany(at.child("onPodConditions"), conditions.length, patternsMax));
    errors.push(
      ...checkEach(conditions, at.child("onPodConditions"), ({ type, status }, where) => [
        ...checkRule(type, where.child("type"), isQualifiedName),
        ...checkOptionalOneOf(status, where.child("status"), ["False", "True", "Unknown"]),
      ]),
    );
    if (rule.onExitCodes !== undefined && conditions.length > 0)
      errors.push(invalidUnquoted(at, "specifying both OnExitCodes and OnPodConditions is not supported"));
    if (rule.onExitCodes === undefined && conditions.length === 0)
      errors.push(invalidUnquoted(at, "specifying one of OnExitCodes and OnPodConditions is required"));
  }
  return errors;
}

function validateExitCodes(
  { containerName, operator, values = [] }: batchv1.PodFailurePolicyOnExitCodesRequirement,
  containers: ReadonlySet<string | undefined>,
  path: FieldPath,
): FieldError[] {
  const errors: FieldError[] = [];
  if (!operator) errors.push(required(path.child("operator"), `valid values: ${quoted(["In", "NotIn"])}`));
  else if (operator !== "In" && operator !== "NotIn") errors.push(notSupported(path.child("operator"), operator, ["In", "NotIn"]));
  if (containerName !== undefined && !containers.has(containerName))
    errors.push(
      invalid(path.child("containerName"), containerName, "must be one of the container or initContainer names in the pod template"),
    );
  const at = path.child("values");
  if (values.length === 0) errors.push(invalid(at, values, "at least one value is required"));
  if (values.length > exitCodesMax) errors.push(tooMany(at, values.length, exitCodesMax));
  for (const [position, value] of values.entries()) {
    if (operator === "In" && value === 0) errors.push(invalid(at.index(position), value, "must not be 0 for the In operator"));
    if (values.indexOf(value) < position) errors.push(duplicate(at.index(position), value));
  }
  if (values.some((value, position) => value < (values[position - 1] ?? value))) errors.push(invalid(at, values, "must be ordered"));
  return errors;
}

function validateSuccessPolicy({ rules = [] }: batchv1.SuccessPolicy, completions: number, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  if (rules.length === 0)
    errors.push(required(path.child("rules"), "at least one rules must be specified when the successPolicy is specified"));
  if (rules.length > rulesMax) errors.push(tooMany(path.child("rules"), rules.length, rulesMax));
  for (const [position, { succeededCount, succeededIndexes }] of rules.entries()) {
    const at = path.child("rules").index(position);
    if (succeededCount === undefined && succeededIndexes === undefined)
      errors.push(required(at, "at least one of succeededCount or succeededIndexes must be specified"));
    let named = Number.POSITIVE_INFINITY;
    if (succeededIndexes !== undefined) {
      if (succeededIndexes.length > indexesTextMax) errors.push(tooLong(at.child("succeededIndexes"), indexesTextMax));
      const read = countIndexes(succeededIndexes, completions);
      if (typeof read === "string")
        errors.push(invalid(at.child("succeededIndexes"), succeededIndexes, `error parsing succeededIndexes: ${read}`));
      named = typeof read === "string" ? 0 : read;
    }
    if (succeededCount === undefined) continue;
    const count = at.child("succeededCount");
    errors.push(...validateNonNegative(succeededCount, count));
    if (succeededCount > completions)
      errors.push(invalid(count, succeededCount, `must be less than or equal to ${completions} (the number of specified completions)`));
    if (succeededCount > named)
      errors.push(
        invalid(
          count,
          succeededCount,
          `must be less than or equal to ${named} (the number of indexes in the specified succeededIndexes field)`,
        ),
      );
  }
  return errors;
}

/** How many numbers "0,3-7" names, or what is wrong with it. */
export function countIndexes(text: string, completions: number): number | string {
  let [total, last] = [0, -1];
  for (const part of text === "" ? [] : text.split(",")) {
    const ends = part.split("-");
    if (ends.length > 2)
      return `the fragment ${JSON.stringify(part)} violates the requirement that an index interval can have at most two parts separated by '-'`;
    for (const end of ends) {
      if (!/^\d+$/.test(end)) return `cannot convert string to integer for index: ${JSON.stringify(end)}`;
      if (Number(end) >= completions) return `too large index: ${JSON.stringify(end)}`;
    }
    const [first, final] = [Number(ends[0]), Number(ends[1] ?? ends[0])];
    if (ends.length === 2 && first >= final) return `non-increasing order, previous: ${first}, current: ${final}`;
    if (last >= first) return `non-increasing order, previous: ${last}, current: ${first}`;
    total += final - first + 1;
    last = final;
  }
  return total;
}

function quoted(values: readonly string[]): string {
  return `[${values.map((value) => JSON.stringify(value)).join(" ")}]`;
}

// Which writes webhooks and policies look at. Source: pkg/apis/admissionregistration/validation.
import {
  duplicate,
  type FieldError,
  type FieldPath,
  invalid,
  isPathSegmentName,
  isQualifiedName,
  required,
  tooMany,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { checkEach, checkOptionalOneOf, checkRequired, checkRequiredRule, checkRule } from "../../validation/checks.js";

export const failurePolicies = ["Fail", "Ignore"];
export const matchPolicies = ["Equivalent", "Exact"];
const operationNames = ["*", "CONNECT", "CREATE", "DELETE", "UPDATE"];
const scopes = ["*", "Cluster", "Namespaced"];
const conditionsMax = 64;

export function checkMatchRule(rule: admissionregistrationv1.RuleWithOperations, path: FieldPath): FieldError[] {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope } = rule;
  return [
    ...checkWildcard(operations, path.child("operations"), "operations"),
    ...checkEach(operations, path.child("operations"), (name, at) => checkOptionalOneOf(name, at, operationNames)),
    ...checkWildcard(apiGroups, path.child("apiGroups"), "API groups"),
    ...checkWildcard(apiVersions, path.child("apiVersions"), "API versions"),
    ...checkEach(apiVersions, path.child("apiVersions"), (version, at) => checkRequired(version, at)),
    ...checkResources(resources, path.child("resources")),
    ...checkOptionalOneOf(scope, path.child("scope"), scopes),
  ];
}

function checkWildcard(names: readonly string[], path: FieldPath, what: string): FieldError[] {
  if (names.length === 0) return [required(path)];
  return names.length > 1 && names.includes("*") ? [invalid(path, names, `if '*' is present, must not specify other ${what}`)] : [];
}

function checkResources(names: readonly string[], path: FieldPath): FieldError[] {
  if (names.length === 0) return [required(path)];
  const errors: FieldError[] = [];
  const wholes = new Set<string>();
  for (const [i, text] of names.entries()) {
    if (text === "") errors.push(required(path.index(i)));
    const [resource = "", subresource] = text.split(/\/(.*)/s);
    if (subresource === undefined) continue;
    for (const whole of [`${resource}/*`, `*/${subresource}`])
      if (wholes.has(whole)) errors.push(invalid(path.index(i), text, `if '${whole}' is present, must not specify ${text}`));
    if (subresource === "*" || resource === "*") wholes.add(text);
  }
  if (names.length > 1 && names.includes("*/*")) errors.push(invalid(path, names, "if '*/*' is present, must not specify other resources"));
  // Upstream looks only at the last of the resources without a subresource.
  if (names.includes("*") && names.findLast((name) => name !== "" && !name.includes("/")) !== "*")
    errors.push(invalid(path, names, "if '*' is present, must not specify other resources without subresources"));
  return errors;
}

export function checkMatchResources(resources: admissionregistrationv1.MatchResources | undefined, path: FieldPath): FieldError[] {
  if (resources === undefined) return [];
  const { matchPolicy, namespaceSelector, objectSelector, resourceRules, excludeResourceRules } = resources;
  return [
    ...checkOptionalOneOf(matchPolicy, path.child("matchPolicy"), matchPolicies),
    ...validateLabelSelector(namespaceSelector, path.child("namespaceSelector")),
    ...validateLabelSelector(objectSelector, path.child("objectSelector")),
    ...checkEach(resourceRules, path.child("resourceRules"), checkNamedRule),
    ...checkEach(excludeResourceRules, path.child("excludeResourceRules"), checkNamedRule),
  ];
}

function checkNamedRule(rule: admissionregistrationv1.NamedRuleWithOperations, path: FieldPath): FieldError[] {
  const names = rule.resourceNames ?? [];
  return [
    ...checkEach(names, path.child("resourceNames"), (name, at, i) => [
      ...checkRule(name, at, isPathSegmentName),
      ...(names.indexOf(name) < i ? [duplicate(at, name)] : []),
    ]),
    ...checkMatchRule(rule, path),
  ];
}

/** What expressions say is checked by who evaluates them. */
export function checkMatchConditions(
  conditions: readonly admissionregistrationv1.MatchCondition[] | undefined,
  path: FieldPath,
): FieldError[] {
  const names = (conditions ?? []).map(({ name }) => name);
  return [
    ...(names.length > conditionsMax ? [tooMany(path, names.length, conditionsMax)] : []),
    ...checkEach(conditions, path, ({ name, expression }, at, i) => [
      ...checkRequired(expression?.trim(), at.child("expression")),
      ...checkRequiredRule(name, at.child("name"), isQualifiedName),
      ...(name && names.indexOf(name) < i ? [duplicate(at.child("name"), name)] : []),
    ]),
  ];
}

// Claims of devices and their classes. Source: pkg/apis/resource/validation, pkg/apis/resource/v1/defaults.go.
// Expressions are compiled by the api-server's admission.

import {
  type FieldError,
  FieldPath,
  invalid,
  isDNS1123Label,
  isDNS1123Subdomain,
  isJSONObject,
  isLabelValue,
  isQualifiedName,
  required,
  stringifyExactJSON,
  tooLong,
  tooMany,
} from "@lenj/apimachinery";
import { utf8Length } from "@lenj/base/bytes";
import type { resourcev1 } from "@lenj/proto/k8s";
import { isExtendedResource } from "../../core/v1/resources/resource-names.js";
import { hasFeature } from "../../features.js";
import {
  checkDriverName,
  checkEach,
  checkGivenRule,
  checkOneOf,
  checkOptionalOneOf,
  checkOptionalRule,
  checkRequiredRule,
  checkRule,
  checkUnique,
} from "../../validation/checks.js";
import { checkFew, deviceTaintEffects, validateAttributeName } from "./resource-slice/device-validation.js";

type Request = resourcev1.ExactDeviceRequest | resourcev1.DeviceSubRequest;

const most = { requests: 32, constraints: 32, config: 32, alternatives: 8, selectors: 32, parameterBytes: 10 * 1024 };

export function defaultRequests(devices: resourcev1.DeviceClaim | undefined): void {
  for (const { exactly, firstAvailable = [] } of devices?.requests ?? [])
    for (const request of exactly === undefined ? firstAvailable : [exactly, ...firstAvailable]) {
      request.allocationMode ||= "ExactCount";
      if (request.allocationMode === "ExactCount") request.count ||= 1;
      for (const toleration of request.tolerations ?? []) toleration.operator ||= "Equal";
    }
}

export function validateDeviceClaim(claim: resourcev1.DeviceClaim, path: FieldPath): FieldError[] {
  const { requests = [], constraints = [], config = [] } = claim;
  return [
    ...checkNamed(requests, path.child("requests"), most.requests, validateRequest),
    ...checkFew(constraints, path.child("constraints"), most.constraints, (constraint, at) => [
      ...validateReferences(constraint.requests, claim, at.child("requests")),
      ...validateConstraint(constraint, at),
    ]),
    ...checkFew(config, path.child("config"), most.config, (each, at) => [
      ...validateReferences(each.requests, claim, at.child("requests")),
      ...validateConfiguration(each, at),
    ]),
  ];
}

export function validateReference(reference = "", { requests = [] }: resourcev1.DeviceClaim, path: FieldPath): FieldError[] {
  const isKnown = requests.some(
    ({ name, firstAvailable = [] }) =>
      reference === name || firstAvailable.some((alternative) => reference === `${name}/${alternative.name}`),
  );
  const names = reference.split("/");
  const why = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
  return [
    ...(names.length > 2 ? [] : names.flatMap((name) => checkRule(name, path, isDNS1123Label))),
    ...(isKnown ? [] : [invalid(path, reference, why)]),
  ];
}

export function validateReferences(names: readonly string[] | undefined, claim: resourcev1.DeviceClaim, path: FieldPath): FieldError[] {
  return [...checkFew(names ?? [], path, most.requests, (name, at) => validateReference(name, claim, at)), ...checkUnique(names, path)];
}

function validateConstraint(constraint: resourcev1.DeviceConstraint, path: FieldPath): FieldError[] {
  const field = constraint.matchAttribute === undefined ? "distinctAttribute" : "matchAttribute";
  const name = constraint[field];
  if (name === undefined && !hasFeature("DRAConsumableCapacity")) return [required(path.child("matchAttribute"))];
  if (name === undefined)
    return [required(path, 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set')];
  const errors = validateAttributeName(name, path.child(field));
  return name.includes("/")
    ? errors
    : [...errors, invalid(path.child(field), name, "a fully qualified name must be a domain and a name separated by a slash")];
}

/** Each item checked, and no name twice. */
function checkNamed<T extends { readonly name?: string }>(
  items: readonly T[],
  path: FieldPath,
  limit: number,
  check: (item: T, path: FieldPath) => FieldError[],
): FieldError[] {
  return [
    ...checkFew(items, path, limit, check),
    ...checkUnique(
      items.map(({ name }) => name),
      path,
    ),
  ];
}

function validateRequest({ name = "", exactly, firstAvailable = [] }: resourcev1.DeviceRequest, path: FieldPath): FieldError[] {
  const errors = checkRule(name, path.child("name"), isDNS1123Label);
  const one = "exactly one of `exactly` or `firstAvailable` is required";
  if (exactly !== undefined && firstAvailable.length > 0) errors.push(invalid(path, undefined, `${one}, but multiple fields are set`));
  else if (exactly !== undefined) errors.push(...validateWish(exactly, path.child("exactly")));
  else if (firstAvailable.length === 0) errors.push(required(path, one));
  const alternatives = exactly === undefined ? firstAvailable : [];
  return [
    ...errors,
    ...checkNamed(alternatives, path.child("firstAvailable"), most.alternatives, (alternative, at) => [
      ...checkRule(alternative.name ?? "", at.child("name"), isDNS1123Label),
      ...validateWish(alternative, at),
    ]),
  ];
}

function validateWish({ deviceClassName, selectors, allocationMode, count = 0, tolerations }: Request, path: FieldPath): FieldError[] {
  const errors = [
    ...checkRequiredRule(deviceClassName, path.child("deviceClassName"), isDNS1123Subdomain),
    ...validateSelectors(selectors, path.child("selectors")),
    ...checkOneOf(allocationMode, path.child("allocationMode"), ["All", "ExactCount"]),
    ...checkEach(tolerations, path.child("tolerations"), validateToleration),
  ];
  if (allocationMode === "All" && count !== 0)
    errors.push(invalid(path.child("count"), count, "must not be specified when allocationMode is 'All'"));
  if (allocationMode === "ExactCount" && count <= 0) errors.push(invalid(path.child("count"), count, "must be greater than zero"));
  return errors;
}

function validateToleration({ key, operator, value = "", effect }: resourcev1.DeviceToleration, path: FieldPath): FieldError[] {
  return [
    ...checkOptionalRule(key, path.child("key"), isQualifiedName),
    ...checkOneOf(operator, path.child("operator"), ["Equal", "Exists"]),
    ...(operator === "Exists" && value !== "" ? [invalid(path.child("value"), value, "must be empty for operator `Exists`")] : []),
    ...(operator === "Equal" ? checkRule(value, path.child("value"), isLabelValue) : []),
    ...checkOptionalOneOf(effect || undefined, path.child("effect"), deviceTaintEffects()),
  ];
}

function validateSelectors(selectors: readonly resourcev1.DeviceSelector[] = [], path: FieldPath): FieldError[] {
  if (selectors.length > most.selectors) return [tooMany(path, selectors.length, most.selectors)];
  return checkEach(selectors, path, ({ cel }, at) => (cel === undefined ? [required(at.child("cel"))] : []));
}

export function validateConfiguration({ opaque }: resourcev1.DeviceConfiguration, path: FieldPath): FieldError[] {
  if (opaque === undefined) return [required(path.child("opaque"))];
  return [
    ...checkDriverName(opaque.driver, path.child("opaque", "driver")),
    ...validateOpaqueObject(opaque.parameters, path.child("opaque", "parameters")),
  ];
}

export function validateOpaqueObject(value: unknown, path: FieldPath): FieldError[] {
  if (value === undefined) return [required(path)];
  if (utf8Length(stringifyExactJSON(value)) > most.parameterBytes) return [tooLong(path, most.parameterBytes)];
  return isJSONObject(value) ? [] : [invalid(path, "<value omitted>", "must be a valid JSON object")];
}

export function validateDeviceClass({ spec }: resourcev1.DeviceClass): FieldError[] {
  const path = FieldPath.of("spec");
  return [
    ...validateSelectors(spec?.selectors, path.child("selectors")),
    ...checkFew(spec?.config ?? [], path.child("config"), most.config, validateConfiguration),
    ...checkGivenRule(spec?.extendedResourceName, path.child("extendedResourceName"), (name) =>
      isExtendedResource(name) ? [] : ["must be a valid extended resource name"],
    ),
  ];
}

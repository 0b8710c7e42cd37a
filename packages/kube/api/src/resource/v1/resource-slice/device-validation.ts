// One device that a node offers: what it is, how much it has, who may share it. Source: pkg/apis/resource/validation.
import {
  type FieldError,
  type FieldPath,
  invalid,
  isCIdentifier,
  isDNS1123Label,
  isDNS1123Subdomain,
  isLabelValue,
  notFound,
  Quantity,
  required,
  tooLong,
  tooMany,
  validateLabelName,
} from "@lenj/apimachinery";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { validateNodeSelector } from "../../../core/v1/pod-spec/scheduling-validation.js";
import { hasFeature } from "../../../features.js";
import { checkDriverName, checkEach, checkOneOf, checkRule, checkUnique } from "../../../validation/checks.js";
import { validateCapacity } from "./capacity-validation.js";

export const deviceTaintEffects = (): string[] => ["NoExecute", "NoSchedule", ...(hasFeature("deviceTaintEffectNone") ? ["None"] : [])];

const most = { facts: 32, values: 48, text: 64, name: 32, taints: 16, uses: 2, counters: 32, conditions: 4 };
const valueFields = ["int", "bool", "string", "version", "ints", "bools", "strings", "versions"] as const;
const listFields = ["ints", "bools", "strings", "versions"] as const;
const semanticVersion =
  /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*))*)?(\+[0-9a-zA-Z-]+(\.[0-9a-zA-Z-]+)*)?$/;

export function validateDevice(device: resourcev1.Device, path: FieldPath, isPlacedEach: boolean): FieldError[] {
  const { attributes = {}, capacity = {}, taints = [], consumesCounters = [] } = device;
  const errors = checkRule(device.name, path.child("name"), isDNS1123Label);
  const facts = Object.keys(attributes).length + Object.keys(capacity).length;
  if (facts > most.facts) errors.push(invalid(path, facts, `the total number of attributes and capacities must not exceed ${most.facts}`));
  const values = Object.values(attributes).reduce((sum, attribute) => sum + valuesOf(attribute), 0);
  if (values > most.values) errors.push(invalid(path, values, `the total number of attribute values must not exceed ${most.values}`));
  for (const [name, attribute] of Object.entries(attributes))
    errors.push(
      ...validateAttributeName(name, path.child("attributes")),
      ...validateAttribute(attribute, path.child("attributes").key(name)),
    );
  for (const [name, amount] of Object.entries(capacity))
    errors.push(
      ...validateAttributeName(name, path.child("capacity")),
      ...validateCapacity(amount, path.child("capacity").key(name), device.allowMultipleAllocations === true),
    );
  return [
    ...errors,
    ...checkFew(taints, path.child("taints"), most.taints, validateTaint),
    ...checkFew(consumesCounters, path.child("consumesCounters"), most.uses, validateUse),
    ...checkUnique(
      consumesCounters.map(({ counterSet }) => counterSet),
      path.child("consumesCounters"),
    ),
    ...validatePlace(device, path, isPlacedEach),
    ...validateBinding(device, path),
    ...validateMappings(device, path.child("nodeAllocatableResourceMappings")),
  ];
}

export function validateCounterSet({ name, counters = {} }: resourcev1.CounterSet, path: FieldPath): FieldError[] {
  return [...checkCounterName(name, path.child("name")), ...validateCounters(counters, path.child("counters"))];
}

export function checkFew<T>(
  items: readonly T[],
  path: FieldPath,
  limit: number,
  check: (item: T, path: FieldPath) => FieldError[],
): FieldError[] {
  return items.length > limit ? [tooMany(path, items.length, limit)] : checkEach(items, path, check);
}

export function validatePoolName(name: string | undefined, path: FieldPath): FieldError[] {
  if (!name) return [required(path)];
  return [
    ...(name.length > 253 ? [tooLong(path, 253)] : []),
    ...name.split("/").flatMap((part) => checkRule(part, path, isDNS1123Subdomain)),
  ];
}

const checkCounterName = (name: string | undefined, path: FieldPath): FieldError[] =>
  name ? checkRule(name, path, isDNS1123Label) : [required(path)];

function validateCounters(counters: Readonly<Record<string, resourcev1.Counter>>, path: FieldPath): FieldError[] {
  const names = Object.keys(counters);
  if (names.length === 0) return [required(path)];
  if (names.length > most.counters) return [tooMany(path, names.length, most.counters)];
  return names.flatMap((name) => checkCounterName(name, path));
}

function validateUse({ counterSet, counters = {} }: resourcev1.DeviceCounterConsumption, path: FieldPath): FieldError[] {
  return [...checkCounterName(counterSet, path.child("counterSet")), ...validateCounters(counters, path.child("counters"))];
}

/** `memory` or `example.com/memory`. */
export function validateAttributeName(name: string, path: FieldPath): FieldError[] {
  const [first = "", second, ...rest] = name.split("/");
  if (second === undefined) return validateIdentifier(first, path);
  if (rest.length > 0) return [];
  return [
    ...(first === "" ? [invalid(path, "", "the domain must not be empty")] : checkDriverName(first, path)),
    ...(second === "" ? [invalid(path, "", "the name must not be empty")] : validateIdentifier(second, path)),
  ];
}

function validateIdentifier(name: string, path: FieldPath): FieldError[] {
  return [...(name.length > most.name ? [tooLong(path, most.name)] : []), ...checkRule(name, path, isCIdentifier)];
}

const valuesOf = (attribute: resourcev1.DeviceAttribute): number =>
  listFields.reduce((sum, field) => sum + (attribute[field]?.length ?? 0), 0) || 1;

function validateAttribute(attribute: resourcev1.DeviceAttribute, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const { string, version, strings = [], versions = [] } = attribute;
  if (string !== undefined) errors.push(...validateText(string, path.child("string")));
  if (version !== undefined) errors.push(...validateVersion(version, path.child("version")));
  for (const field of listFields)
    if (attribute[field]?.length === 0) errors.push(invalid(path.child(field), [], "must not be empty if specified"));
  errors.push(...checkEach(strings, path.child("strings"), validateText), ...checkEach(versions, path.child("versions"), validateVersion));
  const set = valueFields.filter((field) => attribute[field] !== undefined);
  if (set.length !== 1) errors.push(invalid(path, set.length === 0 ? "" : attribute, "exactly one value must be specified"));
  return errors;
}

const validateText = (text: string, path: FieldPath): FieldError[] => (text.length > most.text ? [tooLong(path, most.text)] : []);

function validateVersion(text: string, path: FieldPath): FieldError[] {
  const isVersion = semanticVersion.test(text);
  return [
    ...(isVersion ? [] : [invalid(path, text, "must be a string compatible with semver.org spec 2.0.0")]),
    ...validateText(text, path),
  ];
}

export function validateTaint({ key, value = "", effect }: resourcev1.DeviceTaint, path: FieldPath): FieldError[] {
  return [
    ...validateLabelName(key, path.child("key")),
    ...checkRule(value, path.child("value"), isLabelValue),
    ...checkOneOf(effect, path.child("effect"), deviceTaintEffects()),
  ];
}

/** Where it is, when its slice leaves that to each device. */
function validatePlace({ nodeName, nodeSelector, allNodes }: resourcev1.Device, path: FieldPath, isPlacedEach: boolean): FieldError[] {
  const given = { nodeName, nodeSelector, allNodes };
  if (!isPlacedEach) {
    const why =
      "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
    return Object.values(given).some((value) => value !== undefined) ? [invalid(path, null, why)] : [];
  }
  const errors: FieldError[] = [];
  if (nodeName === "") errors.push(invalid(path.child("nodeName"), nodeName, "must not be empty"));
  else if (nodeName !== undefined) errors.push(...checkRule(nodeName, path.child("nodeName"), isDNS1123Subdomain));
  if (nodeSelector !== undefined) errors.push(...validateNodeSelector(nodeSelector as corev1.NodeSelector, path.child("nodeSelector")));
  if (allNodes === false) errors.push(invalid(path.child("allNodes"), allNodes, "must be either unset or set to true"));
  const set = Object.entries(given).filter(([, value]) => Boolean(value));
  const one =
    "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
  if (set.length === 0) errors.push(required(path, one));
  if (set.length > 1) errors.push(invalid(path, `{${set.map(([field]) => `\`${field}\``).join(", ")}}`, one));
  return errors;
}

export function validateBinding(
  { bindingConditions = [], bindingFailureConditions = [] }: Pick<resourcev1.Device, "bindingConditions" | "bindingFailureConditions">,
  path: FieldPath,
): FieldError[] {
  const [awaited, failing] = [path.child("bindingConditions"), path.child("bindingFailureConditions")];
  const errors = [
    ...checkFew(bindingConditions, awaited, most.conditions, validateLabelName),
    ...checkFew(bindingFailureConditions, failing, most.conditions, validateLabelName),
    ...checkUnique(bindingConditions, awaited),
    ...checkUnique(bindingFailureConditions, failing),
    ...checkEach(bindingFailureConditions, failing, (condition, at) =>
      bindingConditions.includes(condition)
        ? [invalid(at, condition, "bindingFailureConditions must not overlap with bindingConditions")]
        : [],
    ),
  ];
  if (bindingConditions.length === 0 && bindingFailureConditions.length > 0)
    errors.push(invalid(awaited, bindingConditions, "bindingConditions are required to use bindingFailureConditions"));
  if (bindingFailureConditions.length === 0 && bindingConditions.length > 0)
    errors.push(invalid(failing, bindingFailureConditions, "bindingFailureConditions are required to use bindingConditions"));
  return errors;
}

function validateMappings({ nodeAllocatableResourceMappings = {}, capacity = {} }: resourcev1.Device, path: FieldPath): FieldError[] {
  return Object.entries(nodeAllocatableResourceMappings).flatMap(([resource, { capacityKey, allocationMultiplier }]) => {
    const at = path.key(resource);
    const errors: FieldError[] = [];
    if (resource.includes("/") && !resource.includes("kubernetes.io/"))
      errors.push(invalid(at, resource, "must be a node allocatable resource name"));
    if (capacityKey === undefined && allocationMultiplier === undefined)
      errors.push(invalid(at, "", "at least one of allocationMultiplier or capacityKey must be set"));
    if (allocationMultiplier !== undefined && Quantity.parse(allocationMultiplier).sign() <= 0)
      errors.push(invalid(at.child("allocationMultiplier"), allocationMultiplier, "must be positive"));
    if (capacityKey !== undefined && !Object.hasOwn(capacity, capacityKey))
      errors.push(
        capacityKey === ""
          ? invalid(at.child("capacityKey"), "", "capacityKey must not be an empty string")
          : notFound(at.child("capacityKey"), capacityKey),
      );
    return errors;
  });
}

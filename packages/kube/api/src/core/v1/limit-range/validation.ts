// Source: kubernetes pkg/apis/core/validation (LimitRange).
import {
  duplicate,
  type FieldError,
  FieldPath,
  forbidden,
  invalid,
  isQualifiedName,
  ownValue,
  Quantity,
  required,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { checkRule } from "../../../validation/checks.js";
import { isOvercommitAllowed, validateContainerResourceName, validateResourceName } from "../resources/resource-names.js";

type Bounds = Record<string, string>;

export function validateLimitRange({ spec }: corev1.LimitRange): FieldError[] {
  const seen = new Set<string>();
  return (spec?.limits ?? []).flatMap((given, position) => {
    // A pod's defaults are forbidden, and not looked into.
    const item = given.type === "Pod" ? { ...given, default: undefined, defaultRequest: undefined } : given;
    const path = FieldPath.of("spec", "limits").index(position);
    const errors: FieldError[] = [];
    errors.push(...validateType(item.type ?? "", path.child("type")));
    if (seen.has(item.type)) errors.push(duplicate(path.child("type"), item.type));
    seen.add(item.type);
    errors.push(...validateNames(item, path), ...validatePlacement(given, path));
    const resources = new Set(
      [item.max, item.min, item.default, item.defaultRequest, item.maxLimitRequestRatio].flatMap((list) => Object.keys(list ?? {})),
    );
    for (const resource of resources) errors.push(...validateBounds(item, resource, path));
    if (item.type === "PersistentVolumeClaim" && item.min?.["storage"] === undefined && item.max?.["storage"] === undefined) {
      errors.push(required(path.child("limits"), "either minimum or maximum storage value is required, but neither was provided"));
    }
    return errors;
  });
}

function validateType(type: string, path: FieldPath): FieldError[] {
  const errors = checkRule(type, path, isQualifiedName);
  if (errors.length > 0 || type.includes("/") || ["Container", "PersistentVolumeClaim", "Pod"].includes(type)) return errors;
  return [invalid(path, type, "must be a standard limit type or fully qualified")];
}

function validateNames(item: corev1.LimitRangeItem, path: FieldPath): FieldError[] {
  const validateName = item.type === "Pod" || item.type === "Container" ? validateContainerResourceName : validateResourceName;
  return (["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] as const).flatMap((field) =>
    Object.keys(item[field] ?? {}).flatMap((resource) => validateName(resource, path.child(field).key(resource))),
  );
}

function validatePlacement(item: corev1.LimitRangeItem, path: FieldPath): FieldError[] {
  if (item.type !== "Pod") return [];
  return (["default", "defaultRequest"] as const)
    .filter((field) => Object.keys(item[field] ?? {}).length > 0)
    .map((field) => forbidden(path.child(field), "may not be specified when `type` is 'Pod'"));
}

function validateBounds(item: corev1.LimitRangeItem, resource: string, path: FieldPath): FieldError[] {
  const errors: FieldError[] = [];
  const value = (list: Bounds | undefined): Quantity | undefined => {
    const text = ownValue(list, resource);
    return text === undefined ? undefined : Quantity.parse(text);
  };
  const [min, max, byDefault, request] = [value(item.min), value(item.max), value(item.default), value(item.defaultRequest)];
  const ordered = (low: Quantity | undefined, high: Quantity | undefined, field: string, names: [string, string], shown = low): void => {
    if (low === undefined || high === undefined || low.compare(high) <= 0) return;
    errors.push(
      invalid(path.child(field).key(resource), String(shown), `${names[0]} value ${low} is greater than ${names[1]} value ${high}`),
    );
  };
  ordered(min, max, "min", ["min", "max"]);
  ordered(min, request, "defaultRequest", ["min", "default request"], request);
  ordered(request, max, "defaultRequest", ["default request", "max"]);
  ordered(request, byDefault, "defaultRequest", ["default request", "default limit"]);
  ordered(min, byDefault, "default", ["min", "default"]);
  ordered(byDefault, max, "default", ["default", "max"], max);
  const ratio = value(item.maxLimitRequestRatio);
  if (ratio !== undefined && ratio.compare(Quantity.of(1)) < 0)
    errors.push(invalid(path.child("maxLimitRequestRatio").key(resource), ratio.toString(), `ratio ${ratio} is less than 1`));
  const widest = min === undefined || max === undefined ? Number.POSITIVE_INFINITY : max.milliValue() / min.milliValue();
  if (ratio !== undefined && ratio.milliValue() / 1000 > widest)
    errors.push(
      invalid(
        path.child("maxLimitRequestRatio").key(resource),
        ratio.toString(),
        `ratio ${ratio} is greater than max/min = ${widest.toFixed(6)}`,
      ),
    );
  if (!isOvercommitAllowed(resource) && byDefault !== undefined && request !== undefined && !byDefault.equals(request))
    errors.push(
      invalid(
        path.child("defaultRequest").key(resource),
        request.toString(),
        `default value ${byDefault} must equal to defaultRequest value ${request} in ${resource}`,
      ),
    );
  return errors;
}

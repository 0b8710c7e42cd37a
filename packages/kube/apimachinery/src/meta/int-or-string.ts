// Values that are a count or a percentage, such as maxSurge. Source: k8s.io/apimachinery pkg/util/intstr, pkg/apis/apps/validation.
import { type FieldError, invalid } from "../field/field-error.js";
import type { FieldPath } from "../field/path.js";
import { isPercent } from "../validation/names.js";

export type IntOrString = number | string;

/** The number in `25%`, or undefined for anything else. */
export function percentOf(value: IntOrString | undefined): number | undefined {
  return typeof value === "string" && /^[0-9]+%$/.test(value) ? Number(value.slice(0, -1)) : undefined;
}

export function validatePositiveIntOrPercent(value: IntOrString, path: FieldPath): FieldError[] {
  if (typeof value === "string") return isPercent(value).map((message) => invalid(path, value, message));
  return value < 0 ? [invalid(path, value, "must be greater than or equal to 0")] : [];
}

export function validateNotOver100Percent(value: IntOrString, path: FieldPath): FieldError[] {
  const percent = percentOf(value);
  return percent !== undefined && percent > 100 ? [invalid(path, value, "must not be greater than 100%")] : [];
}

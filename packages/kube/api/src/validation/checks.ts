// Small building blocks of validation code.
import {
  duplicate,
  type FieldError,
  type FieldPath,
  forbidden,
  invalid,
  isDNS1123Subdomain,
  notSupported,
  patternMessage,
  Quantity,
  required,
  tooLong,
  validateAnnotations,
  validateLabels,
} from "@lenj/apimachinery";
import type { metav1 } from "@lenj/proto/k8s";

/** Runs a check on every item with its path. */
export function checkEach<T>(
  list: readonly T[] | undefined,
  path: FieldPath,
  check: (item: T, path: FieldPath, position: number) => FieldError[],
): FieldError[] {
  return (list ?? []).flatMap((item, position) => check(item, path.index(position), position));
}

/** The messages of a rule for names as errors of a field. */
export function checkRule(value: string, path: FieldPath, rule: (value: string) => string[]): FieldError[] {
  return rule(value).map((message) => invalid(path, value, message));
}

/** As checkRule, and the value must not be empty. */
export function checkRequiredRule(value: string | undefined, path: FieldPath, rule: (value: string) => string[]): FieldError[] {
  return value ? checkRule(value, path, rule) : [required(path)];
}

/** As checkRule, for fields that may be empty. */
export function checkOptionalRule(value: string | undefined, path: FieldPath, rule: (value: string) => string[]): FieldError[] {
  return value ? checkRule(value, path, rule) : [];
}

/** `supported` is listed as given. */
export function checkOneOf(value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] {
  if (!value) return [required(path)];
  return supported.includes(value) ? [] : [notSupported(path, value, supported)];
}

export function checkOptionalOneOf(value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] {
  return value === undefined || supported.includes(value) ? [] : [notSupported(path, value, supported)];
}

export function checkRequired(value: unknown, path: FieldPath, detail = ""): FieldError[] {
  return value === undefined || value === null || value === "" ? [required(path, detail)] : [];
}

export function checkPositive(value: number | undefined, path: FieldPath): FieldError[] {
  return (value ?? 0) > 0 ? [] : [invalid(path, value ?? 0, "must be greater than 0")];
}

export function checkRange(value: number | undefined, path: FieldPath, low: number, high: number): FieldError[] {
  return value === undefined || (value >= low && value <= high)
    ? []
    : [invalid(path, value, `must be between ${low} and ${high}, inclusive`)];
}

export function checkNonNegativeQuantity(text: string, path: FieldPath): FieldError[] {
  return Quantity.parse(text).sign() < 0 ? [invalid(path, text, "must be greater than or equal to 0")] : [];
}

/** The same rule as volumes and their claims word it. */
export function checkBasicQuantity(text: string, path: FieldPath): FieldError[] {
  const value = Math.floor(Quantity.parse(text).milliValue() / 1000);
  return value < 0 ? [invalid(path, value, "must be a valid resource quantity")] : [];
}

/** Neither absolute nor with a `..` step. */
export function checkLocalDescendingPath(value: string, path: FieldPath): FieldError[] {
  const errors = value.startsWith("/") ? [invalid(path, value, "must be a relative path")] : [];
  return [...errors, ...checkNoBacksteps(value, path)];
}

export function checkNoBacksteps(value: string, path: FieldPath): FieldError[] {
  return value.split("/").includes("..") ? [invalid(path, value, "must not contain '..'")] : [];
}

/** A path for a file in a volume that the kubelet writes: nothing starting with `..`, which it keeps for itself. */
export function checkLocalNonReservedPath(value: string, path: FieldPath): FieldError[] {
  const errors = checkLocalDescendingPath(value, path);
  if (value.startsWith("..") && !value.startsWith("../")) errors.push(invalid(path, value, "must not start with '..'"));
  return errors;
}

/** A port by number or by name. */
export function checkPort(
  value: number | string | undefined,
  path: FieldPath,
  rules: { number: (port: number) => string[]; name: (name: string) => string[] },
): FieldError[] {
  if (typeof value === "string") return checkRule(value, path, rules.name);
  return rules.number(value ?? 0).map((message) => invalid(path, value ?? 0, message));
}

/** A Duplicate error for each value that an earlier position has too. */
export function checkUnique(values: readonly unknown[] | undefined, path: FieldPath, field?: string): FieldError[] {
  const seen = new Set<unknown>();
  return checkEach(values, path, (value, at) => {
    if (seen.has(value)) return [duplicate(field === undefined ? at : at.child(field), value)];
    seen.add(value);
    return [];
  });
}

/** As checkRule, for fields that may be absent and may not be empty. */
export function checkGivenRule(value: string | undefined, path: FieldPath, rule: (value: string) => string[]): FieldError[] {
  return value === undefined ? [] : checkRule(value, path, rule);
}

/** The name of a CSI or DRA driver. */
export function checkDriverName(name: string | undefined, path: FieldPath): FieldError[] {
  if (!name) return [required(path)];
  const errors = isDNS1123Subdomain(name.toLowerCase()).map((message) => invalid(path, name, message));
  return name.length > 63 ? [tooLong(path, 63), ...errors] : errors;
}

const urlPathPattern = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";

/** `example.com/name`. */
export function checkPrefixedPath(text: string, path: FieldPath): FieldError[] {
  if (text === "") return [required(path)];
  const [host = "", rest = ""] = text.split(/\/(.*)/s);
  if (host === "" || rest === "") return [invalid(path, text, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  const errors = checkRule(host, path, isDNS1123Subdomain);
  return new RegExp(`^${urlPathPattern}$`).test(rest)
    ? errors
    : [...errors, invalid(path, rest, patternMessage("Invalid path", urlPathPattern))];
}

/** The metadata of a template for other objects: labels and annotations, and nothing else. */
export function checkTemplateMetadata({ labels, annotations, ...rest }: metav1.ObjectMeta = {}, path: FieldPath): FieldError[] {
  return [
    ...validateAnnotations(annotations, path.child("annotations")),
    ...validateLabels(labels, path.child("labels")),
    ...Object.keys(rest).map((field) => forbidden(path.child(field), "cannot be set")),
  ];
}

/** For a value that is too large to quote. */
export const invalidUnquoted = (path: FieldPath, detail: string): FieldError => ({
  ...invalid(path, "", detail),
  body: `Invalid value: ${detail}`,
});

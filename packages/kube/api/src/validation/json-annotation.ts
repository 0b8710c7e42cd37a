// Annotations from before the fields that replaced them, whose value is JSON.
import { type FieldError, type FieldPath, invalid, isJSONObject } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";
import type { metav1 } from "@lenj/proto/k8s";

/** `check` gets the items of the annotation's list, if there is one. Members that are not strings or numbers make it malformed. */
export function checkListAnnotation<T>(
  annotations: Readonly<Record<string, string>> | undefined,
  key: string,
  path: FieldPath,
  check: (items: readonly T[], at: FieldPath) => FieldError[],
): FieldError[] {
  const items = attempt((): unknown => JSON.parse(annotations?.[key] || "[]") ?? []);
  const fits = ([name, value]: [string, unknown]): boolean =>
    value === null || typeof value === (name === "tolerationSeconds" ? "number" : "string");
  if (Array.isArray(items) && items.every((item) => isJSONObject(item) && Object.entries(item).every(fits)))
    return check(items, path.child(key));
  return [invalid(path, key, "must be a JSON list of objects")];
}

export function dropAnnotations(metadata: metav1.ObjectMeta | undefined, pattern: RegExp): void {
  if (metadata?.annotations === undefined) return;
  const keys = Object.keys(metadata.annotations);
  const dropped = keys.filter((key) => pattern.test(key));
  for (const key of dropped) delete metadata.annotations[key];
  if (dropped.length > 0 && dropped.length === keys.length) delete metadata.annotations;
}

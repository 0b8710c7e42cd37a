// Equality of API objects by meaning. Source: k8s.io/apimachinery pkg/api/equality (Semantic).
import { attempt } from "@lenj/base";
import { Quantity } from "../quantity/quantity.js";

/**
 * Deep equality of plain JSON data, in which null, undefined, a missing key and an empty list are the same.
 * Objects must be in normal form (quantities canonical), as they are after decoding.
 */
export function semanticEqual(a: unknown, b: unknown): boolean {
  return isEqual(a, b, undefined, undefined);
}

/** As semanticEqual, but the quantities of pods and claims count by their amount: "1Gi" is "1073741824". */
export function equalByAmount(a: unknown, b: unknown): boolean {
  return isEqual(a, b, "", "");
}

const quantityFields: ReadonlySet<string | undefined> = new Set(["sizeLimit", "divisor"]);
const quantityMaps: ReadonlySet<string | undefined> = new Set(["limits", "requests", "overhead"]);

/** `field` holds the values, and `parent` holds that. Without them, quantities are text. */
function isEqual(a: unknown, b: unknown, field: string | undefined, parent: string | undefined): boolean {
  if (a === b) return true;
  const left = isNothing(a);
  const right = isNothing(b);
  if (left || right) return left && right;
  if (typeof a === "string" && typeof b === "string" && (quantityFields.has(field) || quantityMaps.has(parent)))
    return attempt(() => Quantity.parse(a).equals(Quantity.parse(b))) === true;
  if (typeof a !== "object" || typeof b !== "object") return Object.is(a, b);
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, position) => isEqual(item, b[position], field && "", undefined));
  }
  const first = a as Record<string, unknown>;
  const second = b as Record<string, unknown>;
  for (const key of Object.keys(first)) if (!isEqual(first[key], second[key], field === undefined ? undefined : key, field)) return false;
  for (const key of Object.keys(second)) if (!(key in first) && !isNothing(second[key])) return false;
  return true;
}

function isNothing(value: unknown): boolean {
  return value === undefined || value === null || (Array.isArray(value) && value.length === 0);
}

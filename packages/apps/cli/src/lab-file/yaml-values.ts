// Values of a YAML document whose scalars were read as the text that was typed.
import { resolvePlain } from "@lenj/apimachinery/yaml";

export type Mapping = Record<string, unknown>;

export const isMapping = (value: unknown): value is Mapping => typeof value === "object" && value !== null && !Array.isArray(value);
export const isScalar = (value: unknown): value is string => typeof value === "string";

/** Each of these returns an empty result for a value of another type. */
export const mappingOf = (value: unknown): Mapping => (isMapping(value) ? value : {});
export const mappingsOf = (value: unknown): Mapping[] => (Array.isArray(value) ? value.filter(isMapping) : []);
export const textOf = (value: unknown): string => (isScalar(value) ? value : "");

/** What the text means in YAML: true for "yes", 16 for "0x10", and null for a value that is absent. */
export const meaningOf = (value: unknown): unknown => (isScalar(value) ? resolvePlain(value).value : (value ?? null));

/** NaN for what is not a number. */
export function numberOf(value: unknown): number {
  const meaning = meaningOf(value);
  return typeof meaning === "number" ? meaning : Number.NaN;
}

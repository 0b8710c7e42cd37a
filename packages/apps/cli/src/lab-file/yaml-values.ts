// Values of a YAML document whose scalars were read as the text that was typed.

import { resolvePlain } from "@lenj/apimachinery/yaml";
import { isRecord } from "@lenj/base";

export type Mapping = Record<string, unknown>;

export const isScalar = (value: unknown): value is string => typeof value === "string";

/** Each of these returns an empty result for a value of another type. */
export const mappingOf = (value: unknown): Mapping => (isRecord(value) ? value : {});
export const mappingsOf = (value: unknown): Mapping[] => (Array.isArray(value) ? value.filter(isRecord) : []);
export const textOf = (value: unknown): string => (isScalar(value) ? value : "");

/** What the text means in YAML: true for "yes", 16 for "0x10", and null for a value that is absent. */
export const meaningOf = (value: unknown): unknown => (isScalar(value) ? resolvePlain(value).value : (value ?? null));

/** NaN for what is not a number. */
export function numberOf(value: unknown): number {
  const meaning = meaningOf(value);
  return typeof meaning === "number" ? meaning : Number.NaN;
}

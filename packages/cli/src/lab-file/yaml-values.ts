// Values of a parsed YAML document, whose types are not known yet.
export type Mapping = Record<string, unknown>;
export type Scalar = string | number | bigint | boolean;

export const isMapping = (value: unknown): value is Mapping => typeof value === "object" && value !== null && !Array.isArray(value);
export const isScalar = (value: unknown): value is Scalar => ["string", "number", "bigint", "boolean"].includes(typeof value);

/** Each of these returns an empty result for a value of another type. */
export const mappingOf = (value: unknown): Mapping => (isMapping(value) ? value : {});
export const mappingsOf = (value: unknown): Mapping[] => (Array.isArray(value) ? value.filter(isMapping) : []);
export const textOf = (value: unknown): string => (isScalar(value) ? String(value) : "");

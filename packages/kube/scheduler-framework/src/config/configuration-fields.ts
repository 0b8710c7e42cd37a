/** The value as an object with none but the known fields. Throws an Error that names the path. */
export function fieldsOf(value: unknown, path: string, known: readonly string[]): Record<string, unknown> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw new Error(`${path}: must be an object`);
  const other = Object.keys(value).find((field) => !known.includes(field));
  if (other !== undefined) throw new Error(`${path}: ${other} is not supported; the known fields are ${known.join(", ")}`);
  return value as Record<string, unknown>;
}

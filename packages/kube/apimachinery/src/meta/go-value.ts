import { isJSONObject } from "./json.js";

/** The Go type of decoded JSON, as messages name it. */
export function goTypeOf(value: unknown): string {
  if (value === null) return "%!s(<nil>)";
  if (typeof value === "object") return Array.isArray(value) ? "[]interface {}" : "map[string]interface {}";
  if (typeof value === "string") return "string";
  return typeof value === "boolean" ? "bool" : Number.isInteger(Number(value)) ? "int64" : "float64";
}

/** As Go's %v prints decoded JSON. */
export function formatGoValue(value: unknown): string {
  if (value === null) return "<nil>";
  if (Array.isArray(value)) return `[${value.map(formatGoValue).join(" ")}]`;
  if (!isJSONObject(value)) return String(value);
  const members = Object.keys(value)
    .sort()
    .map((key) => `${key}:${formatGoValue(value[key])}`);
  return `map[${members.join(" ")}]`;
}

import { isJSONObject } from "./json.js";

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

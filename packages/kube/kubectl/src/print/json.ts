// JSON data as Go prints it.
import { isJSONObject } from "@lenj/apimachinery";
import { sortedEntries } from "./order.js";

/** With sorted keys and escaped HTML characters. Client-side apply compares this text with what the real kubectl wrote. */
export function formatJSON(value: unknown, indent = ""): string {
  const enclose = (open: string, parts: string[], close: string): string =>
    indent === "" || parts.length === 0
      ? open + parts.join(",") + close
      : `${`${open}\n${parts.join(",\n")}`.replaceAll("\n", `\n${indent}`)}\n${close}`;
  if (Array.isArray(value))
    return enclose(
      "[",
      value.map((item) => formatJSON(item, indent)),
      "]",
    );
  if (isJSONObject(value))
    return enclose(
      "{",
      sortedEntries(value).map(([key, child]) => `${formatJSON(key)}:${indent && " "}${formatJSON(child, indent)}`),
      "}",
    );
  return (JSON.stringify(value) ?? "").replace(/[<>&\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** The %v format: `[a b]` and `map[app:web]`. An object that stands for a struct converts itself. */
export function formatValue(value: unknown): string {
  if (value instanceof Object && Symbol.toPrimitive in value) return String(value);
  if (Array.isArray(value)) return `[${value.map(formatValue).join(" ")}]`;
  if (isJSONObject(value))
    return `map[${sortedEntries(value)
      .map(([key, child]) => `${key}:${formatValue(child)}`)
      .join(" ")}]`;
  return typeof value === "string" ? value : value === null || value === undefined ? "<nil>" : JSON.stringify(value);
}

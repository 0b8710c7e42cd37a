/**
 * Whether a query switches an option on: every value does but "0" and "false" in any case, the empty one of a bare `?watch` too.
 * Undefined when the query does not name the option. Source: apimachinery pkg/runtime/conversion.go, Convert_Slice_string_To_bool.
 */
export function queryBoolean(query: Pick<URLSearchParams, "get">, name: string): boolean | undefined {
  const text = query.get(name);
  return text === null ? undefined : text !== "0" && text.toLowerCase() !== "false";
}

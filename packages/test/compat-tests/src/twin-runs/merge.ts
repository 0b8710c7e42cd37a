import { isRecord } from "@lenj/base";
import type { Fields } from "./scenario.js";

/** A JSON merge patch (RFC 7386). The comparison does not rely on the implementation under test. */
export function merge(target: Fields, patch: Fields): Fields {
  const result = { ...target };
  for (const [key, value] of Object.entries(patch)) {
    const present = result[key];
    if (value === null) delete result[key];
    else result[key] = isRecord(value) ? merge(isRecord(present) ? present : {}, value) : value;
  }
  return result;
}

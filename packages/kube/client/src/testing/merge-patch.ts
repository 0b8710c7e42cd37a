// Merge patches as the fake server applies them, which has no schema to ask.
import { isRecord } from "@lenj/base";

type Json = null | boolean | number | string | Json[] | { [key: string]: Json | undefined };

/** RFC 7386. `mergeLists` merges lists of objects by the first of these keys they carry, as strategic merge does. */
export function mergePatch(target: unknown, patch: unknown, mergeLists = false): unknown {
  if (mergeLists && Array.isArray(target) && Array.isArray(patch)) return mergeByKey(target as Json[], patch as Json[]);
  if (!isRecord(patch)) return patch;
  const result: Record<string, unknown> = isRecord(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = mergePatch(result[key], value, mergeLists);
  }
  return result;
}

const mergeKeys = ["type", "uid", "name", "containerPort", "port", "ip"] as const;

function mergeByKey(target: Json[], patch: Json[]): Json[] {
  const key = mergeKeys.find((candidate) => [...target, ...patch].every((item) => isRecord(item) && item[candidate] !== undefined));
  if (key === undefined) return patch;
  const result = [...target];
  for (const item of patch as { [key: string]: Json }[]) {
    const at = result.findIndex((existing) => isRecord(existing) && existing[key] === item[key]);
    if (item["$patch"] === "delete") result.splice(at, at < 0 ? 0 : 1);
    else if (at < 0) result.push(item);
    else result[at] = mergePatch(result[at], item, true) as Json;
  }
  return result;
}

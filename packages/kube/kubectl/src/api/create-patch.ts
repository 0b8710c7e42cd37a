// Computes the patch of client-side apply, and of every command that changes a copy of an object.
// Source: kubernetes.io, "Declarative Management of Kubernetes Objects", and the strategic merge patch design.
import { isJSONObject, type JSONObject, type JSONValue, ownValue, type PatchField } from "@lenj/apimachinery";
import { patchSchemaOf } from "@lenj/apimachinery/schema";
import type { KubeObject } from "@lenj/client";
import { formatJSON } from "../print/json.js";
import { schemaOf } from "./resource-types.js";

export interface Patch {
  readonly type: "strategic" | "merge";
  readonly body: JSONObject;
}

type Entry = [key: string, value: JSONValue];

export const isEqual = (a: unknown, b: unknown): boolean => a === b || formatJSON(a) === formatJSON(b);

/** Sets what differs between `live` and `desired`, and removes what `previous` had and `desired` lacks. Undefined if that is nothing. */
export function createPatch(live: KubeObject, desired: KubeObject, previous: unknown = live): Patch | undefined {
  const schema = schemaOf(live);
  const root = schema && { strategies: [], mergeKey: undefined, child: patchSchemaOf(schema) };
  const body = diffObjects(live as JSONObject, JSON.parse(JSON.stringify(desired)) as JSONObject, previous, root);
  return body && { type: schema === undefined ? "merge" : "strategic", body };
}

function diffObjects(live: JSONObject, desired: JSONObject, previous: unknown, field: PatchField | undefined): JSONObject | undefined {
  const before = isJSONObject(previous) ? previous : {};
  const isDropped = (key: string): boolean => !Object.hasOwn(desired, key);
  const entries = Object.keys(before)
    .filter(isDropped)
    .map((key): Entry => [key, null]);
  for (const [key, value] of Object.entries(desired)) {
    const current = ownValue(live, key);
    const child = field?.child?.field(key);
    if (isJSONObject(value) && isJSONObject(current)) {
      const patch = child?.strategies.includes("replace") ? value : diffObjects(current, value, ownValue(before, key), child);
      if (patch !== undefined) entries.push([key, patch]);
    } else if (Array.isArray(value) && Array.isArray(current) && child?.strategies.includes("merge")) {
      const old = ownValue(before, key);
      entries.push(...diffLists(key, current, value, Array.isArray(old) ? old : [], child));
    } else if (!isEqual(current, value)) entries.push([key, value]);
  }
  const retained = field?.strategies.includes("retainKeys") ? Object.keys(desired).filter((key) => desired[key] !== null) : [];
  if (retained.length > 0 && (entries.length > 0 || Object.keys(live).some(isDropped))) entries.push(["$retainKeys", retained.sort()]);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

function diffLists(key: string, live: JSONValue[], desired: JSONValue[], previous: JSONValue[], field: PatchField): Entry[] {
  const { mergeKey } = field;
  const identity = (item: JSONValue): JSONValue => {
    if (mergeKey === undefined) return item;
    const value = isJSONObject(item) ? item[mergeKey] : undefined;
    if (value === undefined) throw new Error(`map: ${formatJSON(item)} does not contain declared merge key: ${mergeKey}`);
    return { [mergeKey]: value };
  };
  // Items can share a key, such as port 53 for TCP and for UDP. They are then paired in order.
  const peers = (list: JSONValue[], item: JSONValue): JSONValue[] => list.filter((other) => isEqual(identity(other), identity(item)));
  const changes = desired.flatMap((item) => {
    const position = peers(desired, item).indexOf(item);
    const current = peers(live, item)[position];
    if (current === undefined) return [item];
    const patch = isJSONObject(current) && isJSONObject(item) && diffObjects(current, item, peers(previous, item)[position], field);
    return patch ? [{ ...patch, ...(identity(item) as JSONObject) }] : [];
  });
  const removed = previous.filter((item) => peers(desired, item).length === 0).map(identity);
  const entries: Entry[] = [];
  if (mergeKey !== undefined) changes.push(...removed.map((item) => ({ ...(item as JSONObject), $patch: "delete" })));
  else if (removed.length > 0) entries.push([`$deleteFromPrimitiveList/${key}`, removed]);
  if (changes.length > 0) entries.push([key, changes]);
  const order = desired.map(identity);
  if (order.length > 0 && (entries.length > 0 || !isEqual(order, live.map(identity)))) entries.push([`$setElementOrder/${key}`, order]);
  return entries;
}

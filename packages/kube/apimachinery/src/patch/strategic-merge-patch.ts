// Strategic merge patch: merging that knows which lists are maps.
//
// Owns:  the directives ($patch, $retainKeys, $setElementOrder/…, $deleteFromPrimitiveList/…) and list merging.
// Not:   which field has which strategy (the schema, through the port below).
// S1. A value for a field that is absent loses its nulls and its objects with `$patch`. A new list item and a replacement are taken as
//     they are, so their directives reach the result as unknown fields.
// S2. A list item keeps its identity by merge key; items that the patch does not name keep their order among themselves.
// Source: k8s.io/apimachinery pkg/util/strategicpatch.
import { formatGoValue, goTypeOf } from "../meta/go-value.js";
import { cloneJSON, isJSONObject, type JSONObject, type JSONValue, ownValue, withoutNulls } from "../meta/json.js";
import { setKey } from "../schema/values.js";
import { type Identity, normalizeOrder } from "./element-order.js";
import { PatchError } from "./patch-error.js";

/** What the algorithm asks of a schema. A missing answer means: a map or an untyped value, merged key by key. */
export interface PatchSchema {
  /** Of the type, for messages. */
  readonly name?: string;
  field(name: string): PatchField | undefined;
}

export interface PatchField {
  readonly strategies: readonly ("merge" | "replace" | "retainKeys")[];
  readonly mergeKey: string | undefined;
  /** Schema of the object, or of the items of the list. */
  readonly child: PatchSchema | undefined;
}

const directive = "$patch";
const retainKeys = "$retainKeys";
const setElementOrder = "$setElementOrder";
const deleteFromPrimitiveList = "$deleteFromPrimitiveList";

/** The patched object; both arguments are left alone. Throws PatchError. */
export function applyStrategicMergePatch(original: JSONObject, patch: JSONObject, schema: PatchSchema): JSONObject {
  return mergeObject(cloneJSON(original), cloneJSON(patch), schema);
}

function mergeObject(original: JSONObject, patch: JSONObject, schema: PatchSchema | undefined): JSONObject {
  if (isDirective(patch)) {
    const { [directive]: action, ...content } = patch;
    if (action === "replace") return content;
    if (action === "delete") return {};
    throw badDirective(patch);
  }
  if (Object.hasOwn(patch, retainKeys)) applyRetainKeys(original, patch);
  for (const key of Object.keys(patch)) if (key.startsWith(setElementOrder)) mergeInOrder(original, patch, key, schema);
  for (const [key, value] of Object.entries(patch)) {
    const isRemoval = key.startsWith(deleteFromPrimitiveList);
    const name = isRemoval ? subjectOf(key, deleteFromPrimitiveList, "primitive") : key;
    const [present, field] = [ownValue(original, name), schema?.field(name)];
    if (value === null) delete original[name];
    else if (isJSONObject(present) && isJSONObject(value))
      setKey(original, name, field?.strategies.includes("replace") ? value : mergeObject(present, value, field?.child));
    else if (Array.isArray(present) && Array.isArray(value))
      setKey(original, name, (isRemoval ? removeItems : mergeList)(present, value, field).items);
    else if (isRemoval) continue;
    else if (isDirective(value)) delete original[name];
    else setKey(original, name, withoutNulls(dropDirectives(value)));
  }
  return original;
}

/** The field that a key such as `$setElementOrder/ports` is about. */
function subjectOf(key: string, prefix: string, what: string): string {
  if (key[prefix.length] !== "/") throw new PatchError("MALFORMED", `invalid patch format of ${what} list`);
  return key.slice(prefix.length + 1);
}

/** Keys outside the list are cleared from the live object, so that union members do not pile up. */
function applyRetainKeys(original: JSONObject, patch: JSONObject): void {
  const kept = patch[retainKeys];
  delete patch[retainKeys];
  const isSet = (key: string): boolean =>
    patch[key] !== null && !key.startsWith(setElementOrder) && !key.startsWith(deleteFromPrimitiveList);
  if (!Array.isArray(kept) || Object.keys(patch).some((key) => isSet(key) && !kept.includes(key)))
    throw new PatchError("MALFORMED", "invalid patch format of retainKeys");
  for (const key of Object.keys(original)) if (!kept.includes(key)) delete original[key];
}

/** Merges the list that the order at `key` is about, and takes both out of the patch. */
function mergeInOrder(original: JSONObject, patch: JSONObject, key: string, schema: PatchSchema | undefined): void {
  const order = listAt(patch, key) ?? [];
  const name = subjectOf(key, setElementOrder, "setElementOrder");
  const [present, wanted, field] = [listAt(original, name), listAt(patch, name), schema?.field(name)];
  if (schema?.name !== undefined && field === undefined)
    throw unmergeable(`unable to find api field in struct ${schema.name} for the json field ${JSON.stringify(name)}`);
  delete patch[key];
  delete patch[name];
  if (!present && !wanted) return;
  const identity = identityBy(field?.mergeKey);
  if (wanted && order.length > 0) checkOrder(wanted, order, identity);
  const { items, live = present ?? [] }: Merged =
    present && wanted ? mergeList(present, wanted, field) : { items: present ?? (dropDirectives(wanted ?? []) as JSONValue[]) };
  if (firstItem(present ?? [], wanted ?? []) === undefined) throw unmergeable("no elements in any of the given slices");
  setKey(original, name, normalizeOrder(items, order, live, identity));
}

function listAt(object: JSONObject, key: string): JSONValue[] | undefined {
  const value = ownValue(object, key);
  if (value === undefined || Array.isArray(value)) return value;
  throw badType([], value);
}

/** Every item that the patch sets must appear in the order list, in that order. */
function checkOrder(items: readonly JSONValue[], order: readonly JSONValue[], identity: Identity): void {
  let next = 0;
  for (const item of items) {
    if (isDirective(item) && (next < order.length || (item as JSONObject)[directive] === "delete")) continue;
    while (next < order.length && identity(item) !== identity(order[next] as JSONValue)) next += 1;
    if (next++ >= order.length)
      throw unmergeable(
        `The order in patch list:\n${formatGoValue(items)}\n doesn't match $setElementOrder list:\n${formatGoValue(order)}\n`,
      );
  }
}

interface Merged {
  readonly items: JSONValue[];
  /** The former list as `$setElementOrder` sees it: new items have taken the room of deleted ones, at its end. */
  readonly live?: JSONValue[];
}

function mergeList(original: JSONValue[], patch: JSONValue[], field: PatchField | undefined): Merged {
  if (!field?.strategies.includes("merge")) return { items: patch };
  const identity = identityBy(field.mergeKey);
  if (!isJSONObject(firstItem(original, patch)))
    return { items: normalizeOrder([...new Set([...original, ...patch])], patch, original, identity) };
  if (field.mergeKey === undefined) throw unmergeable("cannot merge lists without merge key");
  let kept = original;
  let isReplaced = false;
  for (const item of patch.filter(isDirective) as JSONObject[]) {
    const action = item[directive];
    if (action === "delete") {
      const key = identity(item);
      kept = kept.filter((candidate) => identity(candidate) !== key);
    } else if (action === "replace") isReplaced = true;
    else throw action === "merge" ? unmergeable("merging lists cannot yet be specified in the patch") : badDirective(item);
  }
  const given = patch.filter((item) => !isDirective(item));
  if (isReplaced) return { items: normalizeOrder(given, [], given, identity), live: kept };
  const merged = [...kept];
  for (const item of given) {
    const key = identity(item);
    const present = merged.find((candidate) => identity(candidate) === key);
    if (present === undefined) merged.push(item);
    else mergeObject(present as JSONObject, item as JSONObject, field.child);
  }
  return { items: normalizeOrder(merged, given, kept, identity), live: merged.slice(0, original.length) };
}

function removeItems(original: JSONValue[], patch: JSONValue[], field: PatchField | undefined): Merged {
  if (!isJSONObject(firstItem(original, patch))) return { items: original.filter((item) => !patch.includes(item)) };
  return mergeList(original, patch, { strategies: ["merge"], mergeKey: field?.mergeKey, child: field?.child });
}

/** It stands for all: the items of both lists must be of one type. */
function firstItem(original: JSONValue[], patch: JSONValue[]): JSONValue | undefined {
  const [first, ...others] = [...original, ...patch];
  if (Array.isArray(first)) throw new PatchError("INAPPLICABLE", "lists of lists are not supported");
  if (others.some((item) => goTypeOf(item) !== goTypeOf(first)))
    throw unmergeable(`list element types are not identical: ${formatGoValue([original, patch])}`);
  return first;
}

function identityBy(mergeKey: string | undefined): Identity {
  return (item) => {
    if (mergeKey === undefined) return item;
    if (!isJSONObject(item)) throw badType({}, item);
    const value = item[mergeKey];
    if (value === undefined) throw unmergeable(`map: ${formatGoValue(item)} does not contain declared merge key: ${mergeKey}`);
    return value;
  };
}

const isDirective = (value: JSONValue): boolean => isJSONObject(value) && Object.hasOwn(value, directive);

/** An object with a `$patch` goes as a whole. */
function dropDirectives(value: JSONValue): JSONValue {
  if (Array.isArray(value)) return value.filter((item) => !isDirective(item)).map(dropDirectives);
  if (!isJSONObject(value)) return value;
  return Object.fromEntries(Object.entries(value).flatMap(([key, item]) => (isDirective(item) ? [] : [[key, dropDirectives(item)]])));
}

const badType = (like: JSONValue, value: JSONValue): PatchError =>
  unmergeable(`expected a ${goTypeOf(like)}, but received a ${goTypeOf(value)}`);

const badDirective = (where: JSONObject): PatchError =>
  unmergeable(`unknown patch type: ${formatGoValue(where[directive])} in map: ${formatGoValue(where)}`);

const unmergeable = (message: string): PatchError => new PatchError("UNMERGEABLE", message);

// JSON patch, RFC 6902, with the error texts of the library upstream uses, and with its liberties, on which clients count:
// a member that is not there can be replaced, and is null to `copy` and `test`. An index may have a sign and leading zeros, and a negative
// one counts from the end. Unlike in the RFC, `add` cannot set the whole document.
import { equalJSON, floatTextOf, markFloat, withAllFloatsOf } from "@lenj/base";
import { cloneJSON, isJSONObject, type JSONObject, type JSONValue, ownValue } from "../meta/json.js";
import { stringifyExactJSON } from "../schema/exact-json.js";
import { setKey } from "../schema/values.js";
import { PatchError } from "./patch-error.js";

export const jsonPatchOperationsMax = 10_000;
/** What the copies of one patch may add up to: each of them can double the document. */
const copiedBytesMax = 3 * 1024 * 1024;

interface Operation {
  readonly op?: string | null;
  readonly path?: string | null;
  readonly from?: string | null;
  readonly value?: JSONValue;
}

/** The last segment of a path, and what it is looked up in. */
interface Place {
  readonly container: JSONValue[] | JSONObject;
  readonly key: string;
}

/** The patched document; `document` is left alone. Throws PatchError. */
export function applyJSONPatch(document: JSONValue, patch: JSONValue): JSONValue {
  let copiedBytes = 0;
  const copy = (value: JSONValue): JSONValue => {
    copiedBytes += stringifyExactJSON(value).length;
    if (copiedBytes <= copiedBytesMax) return cloneJSON(value);
    return fail(
      `Unable to complete the copy, the accumulated size increase of copy is ${copiedBytes}, exceeding the limit ${copiedBytesMax}`,
    );
  };
  return decodeOperations(patch ?? []).reduce<JSONValue>(
    (result, operation) => applyOperation(result, operation, copy),
    cloneJSON(document),
  );
}

function decodeOperations(patch: JSONValue): Operation[] {
  const malformed = (value: JSONValue, target: string): PatchError => {
    const type = Array.isArray(value) ? "array" : (typeof value).replace("boolean", "bool").replace("bigint", "number");
    return new PatchError("MALFORMED", `error decoding patch: json: cannot unmarshal ${type} into Go ${target}`);
  };
  if (!Array.isArray(patch)) throw malformed(patch, "value of type []handlers.jsonPatchOp");
  if (patch.length > jsonPatchOperationsMax) {
    throw new PatchError("TOO_LARGE", `The allowed maximum operations in a JSON patch is ${jsonPatchOperationsMax}, got ${patch.length}`);
  }
  return patch.map((item) => {
    if (item === null) return {};
    if (!isJSONObject(item)) throw malformed(item, "value of type handlers.jsonPatchOp");
    for (const key of ["op", "path", "from"]) {
      const text = item[key] ?? "";
      if (typeof text !== "string") throw malformed(text, `struct field jsonPatchOp.${key} of type string`);
    }
    return item as Operation;
  });
}

function applyOperation(document: JSONValue, operation: Operation, copy: (value: JSONValue) => JSONValue): JSONValue {
  const op = operation.op ?? "unknown";
  if (!/^(add|remove|replace|move|copy|test)$/.test(op)) fail(`Unexpected kind: ${op}`);
  const pointer = (name: "path" | "from"): string => {
    const detail = name === "from" ? "operation, missing from field: " : /add|remove|copy/.test(op) ? "" : "operation missing path field: ";
    return operation[name] ?? fail(`${op} operation failed to decode ${name}: ${detail}missing value`);
  };
  const find = (path: string, lack: string): Place =>
    locate(document, path) ?? fail(`${op} operation does not apply: ${lack}: missing value`);
  if (op === "move" || op === "copy") {
    const from = pointer("from");
    const source = find(from, `doc is missing from path: ${from}`);
    const moved =
      op === "move" ? remove(source, `error in move for path: '${source.key}'`) : read(source, `error in copy for from: '${from}'`);
    const path = pointer("path");
    const target = find(path, `doc is missing destination path: ${path}`);
    if (op === "move") add(target, moved, `error in move for path: '${path}'`);
    else add(target, copy(moved), "error while adding value during copy");
    return document;
  }
  const [path, value] = [pointer("path"), withAllFloatsOf(operation.value, cloneJSON(operation.value ?? null))];
  const context = `error in ${op} for path: '${path}'`;
  if (op === "add") add(find(path, `doc is missing path: "${path}"`), value, context);
  else if (op === "remove") remove(find(path, `doc is missing path: "${path}"`), context);
  else if (op === "test") {
    const actual = path === "" ? document : read(find(path, `is missing path: ${path}`), context);
    if (!equalJSON(actual, value)) throw new PatchError("TEST_FAILED", `testing value ${path} failed: test failed`);
  } else if (path === "") {
    return typeof value === "object" && value !== null ? value : fail("replace operation value must be object or array");
  } else {
    const { container, key } = find(path, `doc is missing path: ${path}`);
    if (!Array.isArray(container)) setKey(container, key, value);
    else if (child(container, key) !== undefined) container.splice(Number(key), 1, value);
    else fail(`replace operation does not apply: doc is missing key: ${path}: missing value`);
  }
  const written = typeof value === "number" && op !== "test" ? locate(document, path) : undefined;
  if (written !== undefined) markFloat(written.container, written.key, floatTextOf(operation, "value"));
  return document;
}

/** Undefined when a step on the way does not exist. */
function locate(document: JSONValue, path: string): Place | undefined {
  const [, ...keys] = path.split("/").map((segment) => segment.replaceAll("~1", "/").replaceAll("~0", "~"));
  const key = keys.pop();
  const container = keys.reduce<JSONValue | undefined>(child, document);
  return key !== undefined && typeof container === "object" && container !== null ? { container, key } : undefined;
}

const isIndex = (key: string): boolean => /^[-+]?[0-9]+$/.test(key);

function child(node: JSONValue | undefined, key: string): JSONValue | undefined {
  if (Array.isArray(node)) return isIndex(key) ? node.at(Number(key)) : undefined;
  return isJSONObject(node) ? ownValue(node, key) : undefined;
}

function positionOf(key: string, places: number, context: string): number {
  if (!isIndex(key)) fail(`${context}: strconv.Atoi: parsing ${JSON.stringify(key)}: invalid syntax`);
  const index = Number(key);
  if (index >= places || index < -places) fail(`${context}: Unable to access invalid index: ${index}: invalid index referenced`);
  return index < 0 ? index + places : index;
}

function read({ container, key }: Place, context: string): JSONValue {
  return (Array.isArray(container) ? container[positionOf(key, container.length, context)] : ownValue(container, key)) ?? null;
}

function add({ container, key }: Place, value: JSONValue, context: string): void {
  if (!Array.isArray(container)) setKey(container, key, value);
  else if (key === "-") container.push(value);
  else {
    const where = isIndex(key) ? context : `${context}: value was not a proper array index: '${key}'`;
    container.splice(positionOf(key, container.length + 1, where), 0, value);
  }
}

/** Returns what was there. */
function remove(place: Place, context: string): JSONValue {
  const { container, key } = place;
  const value = read(place, context);
  if (Array.isArray(container)) container.splice(Number(key), 1);
  else if (Object.hasOwn(container, key)) delete container[key];
  else fail(`${context}: Unable to remove nonexistent key: ${key}: missing value`);
  return value;
}

function fail(message: string): never {
  throw new PatchError("INAPPLICABLE", message);
}

// Values as server-side apply walks them: plain JSON, seen through its shape.
import type { JSONObject, JSONValue } from "../meta/json.js";
import { keyElement, valueElement } from "./path-element.js";
import { freeShape, type ListShape, type MapShape, type Shape } from "./shape.js";

/** A value and its shape, in one version of the resource. */
export interface Typed {
  readonly value: JSONObject;
  readonly shape: Shape;
}

/** A document or configuration that does not fit its type. The message says where and how. */
export class TypeMismatch extends Error {
  readonly code = "TYPE_MISMATCH";
}

export function asMap(value: JSONValue | undefined): JSONObject | undefined {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
}

export function asList(value: JSONValue | undefined): JSONValue[] | undefined {
  return Array.isArray(value) ? value : undefined;
}

/** What the object itself has under a name that users may have chosen. */
export function own(map: JSONObject, name: string): JSONValue | undefined {
  return Object.hasOwn(map, name) ? map[name] : undefined;
}

export function isEmptyMap(map: JSONObject | undefined): boolean {
  for (const _ in map) return false;
  return true;
}

/** The shape of what lies under `name`. What is not declared where it has to be (data of another release) is taken as it comes. */
export function shapeWithin(shape: MapShape, name: string): Shape {
  return shape.declared(name) ?? shape.others ?? freeShape;
}

const freeMap: MapShape = { kind: "map", atomic: false, declared: () => undefined, others: freeShape };
const freeList: ListShape = { kind: "list", relation: "atomic", keys: [], items: freeShape };
const anyScalar = { kind: "scalar", accepts: "any" } as const;

/** The shape that a free value has by what it is; null may stand for any of them and counts as a map. */
export function settled(shape: Shape, value: JSONValue | undefined): Exclude<Shape, { kind: "free" }> {
  if (shape.kind !== "free") return shape;
  if (shape.atomic) return anyScalar;
  if (typeof value !== "object") return anyScalar;
  return Array.isArray(value) ? freeList : freeMap;
}

/** The name of a list element. Throws TypeMismatch for one that has none. */
export function elementOf(list: ListShape, item: JSONValue): string {
  if (list.relation === "map") return keyedElement(list, item);
  if (item === null) throw new TypeMismatch("associative list without keys has an element that's an explicit null");
  if (Array.isArray(item)) throw new TypeMismatch("not supported: associative list with lists as elements");
  if (typeof item === "object") throw new TypeMismatch("associative list without keys has an element that's a map type");
  return valueElement(item);
}

function keyedElement(list: ListShape, item: JSONValue): string {
  if (item === null) throw new TypeMismatch("associative list with keys may not have a null element");
  const map = asMap(item);
  if (map === undefined) throw new TypeMismatch("associative list with keys may not have non-map elements");
  const fields: [string, JSONValue][] = [];
  for (const key of list.keys) {
    const value = own(map, key.name) ?? (key.default as JSONValue | undefined);
    if (value !== undefined) fields.push([key.name, value]);
  }
  if (fields.length === 0) {
    const names = list.keys.map(({ name }) => JSON.stringify(name)).join(" ");
    throw new TypeMismatch(
      `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`,
    );
  }
  return keyElement(fields);
}

export function isTypeMismatch(error: unknown): error is TypeMismatch {
  return error instanceof TypeMismatch;
}

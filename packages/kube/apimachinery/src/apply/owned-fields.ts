// Which fields a value names. Two answers: what a configuration claims, and every path there is.
// Source: sigs.k8s.io/structured-merge-diff typed/tofieldset.go; compare.go for the second.
import type { JSONValue } from "../meta/json.js";
import { type FieldSet, flatNode, leaf, type MutableFieldSet, nodeOf } from "./field-set.js";
import { fieldElement } from "./path-element.js";
import type { ListShape, MapShape } from "./shape.js";
import { asList, asMap, elementOf, isEmptyMap, settled, shapeWithin, type Typed } from "./values.js";

type ShapeOf = Typed["shape"];

/** What someone who applies `value` owns: leaves, elements of lists and entries of maps, but not the declared fields that lead there. */
export function claimedFields({ shape, value }: Typed): FieldSet {
  return claimed(shape, value, false) ?? leaf;
}

function claimed(shape: ShapeOf, value: JSONValue, isIn: boolean): FieldSet | undefined {
  const known = settled(shape, value);
  if (known.kind === "scalar") return leaf;
  if (known.kind === "list") {
    if (known.relation === "atomic") return leaf;
    const list = asList(value);
    return list === undefined ? nodeOf(isIn, leaf) : nodeOf(isIn, claimedElements(known, list));
  }
  if (known.atomic) return leaf;
  const map = asMap(value);
  return map === undefined ? nodeOf(isIn, leaf) : claimedMap(known, map, isIn);
}

function claimedElements(shape: ListShape, list: readonly JSONValue[]): FieldSet {
  const out: MutableFieldSet = {};
  for (const item of list) {
    const element = elementOf(shape, item);
    // Of an element that is there more than once, only its being there has an owner.
    out[element] = out[element] === undefined ? (claimed(shape.items, item, true) as FieldSet) : leaf;
  }
  return out;
}

function isEmptyObject(value: JSONValue): boolean {
  const map = asMap(value);
  return map !== undefined && isEmptyMap(map);
}

/** The node of a map; undefined where nothing in it has an owner. */
function claimedMap(shape: MapShape, map: Readonly<Record<string, JSONValue>>, isIn: boolean): FieldSet | undefined {
  const names = Object.keys(map);
  const nodes = names.map((name) => {
    const value = map[name] as JSONValue;
    const declared = shape.declared(name);
    const isEntry = declared === undefined || value === null || isEmptyObject(value);
    return claimed(declared ?? shapeWithin(shape, name), value, isEntry);
  });
  if (names.length > 0 && nodes.every((node) => node === leaf)) return flatNode(names, isIn);
  const out: MutableFieldSet = {};
  for (let i = 0; i < names.length; i++) {
    const node = nodes[i];
    if (node !== undefined) out[fieldElement(names[i] as string)] = node;
  }
  return nodeOf(isIn, out);
}

/** The node of a value with everything in it, as a comparison names what was added or taken away as a whole. */
export function everyField(shape: ShapeOf, value: JSONValue): FieldSet {
  const known = settled(shape, value);
  if (known.kind === "scalar") return leaf;
  if (known.kind === "list") {
    const list = asList(value);
    if (known.relation === "atomic" || list === undefined || list.length === 0) return leaf;
    const out: MutableFieldSet = { ".": leaf };
    for (const item of list) {
      const element = elementOf(known, item);
      out[element] = out[element] === undefined ? everyField(known.items, item) : leaf;
    }
    return out;
  }
  const map = asMap(value);
  if (known.atomic || map === undefined || isEmptyMap(map)) return leaf;
  const names = Object.keys(map);
  const nodes = names.map((name) => everyField(shapeWithin(known, name), map[name] as JSONValue));
  if (nodes.every((node) => node === leaf)) return flatNode(names, true);
  const out: MutableFieldSet = { ".": leaf };
  for (let i = 0; i < names.length; i++) out[fieldElement(names[i] as string)] = nodes[i] as FieldSet;
  return out;
}

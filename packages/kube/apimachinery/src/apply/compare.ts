// What changed between two states of an object, as sets of fields.
//
// C1. What is equal costs one walk and no memory; names of list elements are made only where a list differs.
// Source: sigs.k8s.io/structured-merge-diff typed/compare.go.

import { equalJSON, groupBy } from "@lenj/base";
import { hasGivenEmpty } from "../meta/given-empty.js";
import type { JSONObject, JSONValue } from "../meta/json.js";
import { type FieldSet, leaf, type MutableFieldSet, union } from "./field-set.js";
import { everyField } from "./owned-fields.js";
import { fieldElement } from "./path-element.js";
import type { ListShape, MapShape, Shape } from "./shape.js";
import { asList, asMap, elementOf, isEmptyMap, own, settled, shapeWithin, type Typed } from "./values.js";

/** No field is in more than one of them. */
export interface Comparison {
  readonly added: FieldSet;
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

const same: Comparison = { added: leaf, modified: leaf, removed: leaf };

/** Both values have the same shape. Throws TypeMismatch for list elements that cannot be named. */
export function compare(old: Typed, next: Typed): Comparison {
  return compareValue(old.shape, old.value, next.value) ?? same;
}

export function filtered(comparison: Comparison, filter: ((fields: FieldSet) => FieldSet) | undefined): Comparison {
  if (filter === undefined || comparison === same) return comparison;
  return { added: filter(comparison.added), modified: filter(comparison.modified), removed: filter(comparison.removed) };
}

/** Differences of one node; undefined where there are none. `{}` in `modified` is the node itself. */
interface Difference {
  readonly added?: FieldSet;
  readonly modified?: FieldSet;
  readonly removed?: FieldSet;
}

const modifiedNode: Difference = { modified: leaf };

function compareValue(shape: Shape, old: JSONValue, next: JSONValue): Comparison | undefined {
  const found = compareNode(shape, old, next);
  return found === undefined || found === modifiedNode ? undefined : { ...same, ...found };
}

function compareNode(shape: Shape, old: JSONValue, next: JSONValue): Difference | undefined {
  if (old === next) return undefined;
  const before = settled(shape, old);
  const after = settled(shape, next);
  if (before === after || before.kind === after.kind) return compareAs(after, old, next);
  // A free value became another kind of thing: what it was goes, what it is comes.
  return merged(compareAs(before, old, next), compareAs(after, old, next));
}

function compareAs(shape: Exclude<Shape, { kind: "free" }>, old: JSONValue, next: JSONValue): Difference | undefined {
  if (shape.kind === "list" && shape.relation !== "atomic") {
    const before = asList(old) ?? [];
    const after = asList(next) ?? [];
    if (before.length > 0 || after.length > 0) return compareLists(shape, before, after);
  }
  if (shape.kind === "map" && !shape.atomic) {
    const before = asMap(old);
    const after = asMap(next);
    if (!isEmptyMap(before) || !isEmptyMap(after)) return compareMaps(shape, before ?? {}, after ?? {});
  }
  return isSameValue(old, next) ? undefined : modifiedNode;
}

const isSameValue = (old: JSONValue, next: JSONValue): boolean => equalJSON(old, next) && !hasEmptyInList(next);

/** Upstream compares the items of a list as Go values, in which an empty list or map differs from the absent one that was stored. */
const hasEmptyInList = (value: JSONValue): boolean =>
  Array.isArray(value) ? hasGivenEmpty(value) : Object.values(asMap(value) ?? {}).some(hasEmptyInList);

function compareMaps(shape: MapShape, old: JSONObject, next: JSONObject): Difference | undefined {
  const found = new Collector();
  for (const name of Object.keys(old)) {
    const before = old[name] as JSONValue;
    const after = own(next, name);
    if (before === after) continue;
    const within = shapeWithin(shape, name);
    if (after === undefined) found.removed(fieldElement(name), everyField(within, before));
    else found.changed(fieldElement(name), compareNode(within, before, after));
  }
  for (const name of Object.keys(next)) {
    if (!Object.hasOwn(old, name)) found.added(fieldElement(name), everyField(shapeWithin(shape, name), next[name] as JSONValue));
  }
  return found.result;
}

function compareLists(shape: ListShape, old: readonly JSONValue[], next: readonly JSONValue[]): Difference | undefined {
  if (isSameValue(old as JSONValue[], next as JSONValue[])) return undefined;
  const before = groupBy(old, (item) => elementOf(shape, item));
  const after = groupBy(next, (item) => elementOf(shape, item));
  const found = new Collector();
  for (const element of new Set([...before.keys(), ...after.keys()])) {
    compareElement(shape, { element, old: before.get(element) ?? [], next: after.get(element) ?? [] }, found);
  }
  return found.result;
}

/** Elements that are there several times are one thing without parts. */
function compareElement(
  { items }: ListShape,
  { element, old, next }: { element: string; old: readonly JSONValue[]; next: readonly JSONValue[] },
  found: Collector,
): void {
  const [before, after] = [old[0], next[0]];
  if (old.length > 1 && next.length > 1) {
    if (!isSameValue(old as JSONValue[], next as JSONValue[])) found.changed(element, modifiedNode);
  } else if (old.length > 1) {
    if (after !== undefined) found.added(element, everyField(items, after));
    found.removed(element, leaf);
  } else if (next.length > 1) {
    if (before !== undefined) found.removed(element, everyField(items, before));
    found.added(element, leaf);
  } else if (before === undefined) {
    found.added(element, everyField(items, after as JSONValue));
  } else if (after === undefined) {
    found.removed(element, everyField(items, before));
  } else {
    found.changed(element, compareNode(items, before, after));
  }
}

/** Gathers the differences below one node. */
class Collector {
  #added: MutableFieldSet | undefined;
  #modified: MutableFieldSet | undefined;
  #removed: MutableFieldSet | undefined;

  added(element: string, node: FieldSet): void {
    (this.#added ??= {})[element] = node;
  }

  removed(element: string, node: FieldSet): void {
    (this.#removed ??= {})[element] = node;
  }

  changed(element: string, difference: Difference | undefined): void {
    if (difference?.added !== undefined) this.added(element, difference.added);
    if (difference?.removed !== undefined) this.removed(element, difference.removed);
    if (difference?.modified !== undefined) (this.#modified ??= {})[element] = difference.modified;
  }

  get result(): Difference | undefined {
    if (this.#added === undefined && this.#modified === undefined && this.#removed === undefined) return undefined;
    return {
      ...(this.#added && { added: this.#added }),
      ...(this.#modified && { modified: this.#modified }),
      ...(this.#removed && { removed: this.#removed }),
    };
  }
}

function merged(a: Difference | undefined, b: Difference | undefined): Difference | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const both = (left: FieldSet | undefined, right: FieldSet | undefined): FieldSet | undefined =>
    left === undefined || right === undefined ? (left ?? right) : union(left, right);
  const [added, modified, removed] = [both(a.added, b.added), both(a.modified, b.modified), both(a.removed, b.removed)];
  return { ...(added && { added }), ...(modified && { modified }), ...(removed && { removed }) };
}

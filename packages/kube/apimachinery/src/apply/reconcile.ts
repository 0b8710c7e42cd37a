// Sets of fields that were written when the type was another one, and the declared fields that sets leave out.
// Source: sigs.k8s.io/structured-merge-diff typed/reconcile_schema.go, fieldpath/set.go EnsureNamedFieldsAreMembers.
import { type FieldSet, isEmptySet, isMember, leaf, type MutableFieldSet, nodeOf } from "./field-set.js";
import { fieldNameOf } from "./path-element.js";
import { freeShape, type MapShape, type Shape } from "./shape.js";

/** Whoever owned parts of what has one owner now owns the whole. Returns `set` itself where nothing is to change. */
export function reconcile(set: FieldSet, shape: Shape): FieldSet {
  let changed: MutableFieldSet | undefined;
  for (const element in set) {
    if (element === ".") continue;
    const node = set[element] as FieldSet;
    const within = shapeBelow(shape, element);
    if (within === undefined || isEmptySet(node)) continue;
    const next = isAtomic(within) ? leaf : reconcile(node, within);
    if (next !== node) (changed ??= { ...set })[element] = next;
  }
  return changed ?? set;
}

/** The set with all declared fields that lead to its members. */
export function withNamedFields(set: FieldSet, shape: Shape | undefined): FieldSet {
  const out: MutableFieldSet = {};
  for (const element in set) {
    if (element === ".") continue;
    const node = set[element] as FieldSet;
    if (isEmptySet(node)) {
      out[element] = leaf;
      continue;
    }
    const isDeclared = shape?.kind === "map" && isDeclaredIn(shape, element);
    const within = shape === undefined ? undefined : shapeBelow(shape, element);
    out[element] = nodeOf(isDeclared || isMember(node), withNamedFields(node, within)) as FieldSet;
  }
  return out;
}

function isDeclaredIn(shape: MapShape, element: string): boolean {
  const name = fieldNameOf(element);
  return name !== undefined && shape.declared(name) !== undefined;
}

function isAtomic(shape: Shape): boolean {
  return (shape.kind === "list" && shape.relation === "atomic") || (shape.kind === "map" && shape.atomic);
}

/** The shape of what an element names; undefined where the type has no such thing. */
function shapeBelow(shape: Shape, element: string): Shape | undefined {
  if (shape.kind === "free") return element.startsWith("f:") ? freeShape : undefined;
  if (shape.kind === "map") {
    const name = fieldNameOf(element);
    return name === undefined ? undefined : (shape.declared(name) ?? shape.others);
  }
  return shape.kind === "list" && element.startsWith("k:") ? shape.items : undefined;
}

// Takes fields out of a value. A map or list that loses all its content becomes null.
// Source: sigs.k8s.io/structured-merge-diff typed/remove.go.
import type { JSONObject, JSONValue } from "../meta/json.js";
import { setKey } from "../schema/values.js";
import { type FieldSet, isEmptySet, isMember } from "./field-set.js";
import { fieldElement } from "./path-element.js";
import type { Shape } from "./shape.js";
import { asList, asMap, elementOf, isEmptyMap, settled, shapeWithin, type Typed } from "./values.js";

export function remove({ shape, value }: Typed, fields: FieldSet): Typed {
  return { shape, value: (removeFrom(shape, value, fields) ?? {}) as JSONObject };
}

function removeFrom(shape: Shape, value: JSONValue, fields: FieldSet): JSONValue {
  if (isEmptySet(fields)) return value;
  const known = settled(shape, value);
  if (known.kind === "scalar") return value;
  if (known.kind === "list") {
    const list = known.relation === "atomic" ? [] : (asList(value) ?? []);
    const items = list.flatMap((item) => kept(known.items, item, fields[elementOf(known, item)]));
    return items.length === 0 ? null : items;
  }
  const map = asMap(value);
  if (map === undefined || known.atomic) return null;
  const out: JSONObject = {};
  for (const name of Object.keys(map)) {
    for (const item of kept(shapeWithin(known, name), map[name] as JSONValue, fields[fieldElement(name)])) setKey(out, name, item);
  }
  return isEmptyMap(out) ? null : out;
}

/** The value without what `node` names of it; nothing where it names the value itself. */
function kept(shape: Shape, value: JSONValue, node: FieldSet | undefined): readonly JSONValue[] {
  if (node === undefined) return [value];
  return isMember(node) ? [] : [removeFrom(shape, value, node)];
}

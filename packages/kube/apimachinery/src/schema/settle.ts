// Objects that code has changed, brought back into the normal form: what is always shown is there, what is empty is gone.
//
// Not:   values themselves, which whoever set them wrote in their canonical form; order of fields; objects of clients (see decode.ts).

import { getOrInsert } from "@lenj/base";
import { unmarkGivenEmpty } from "../meta/given-empty.js";
import type { FieldSchema, Schema, StructSchema } from "./types.js";
import { isZero, setKey, zeroOf } from "./values.js";

type JSONRecord = Readonly<Record<string, unknown>>;

/** `value` itself where nothing is amiss, else a copy of the path to what was. `asStored`: empty lists become null, as a later read shows them. */
export function settle(schema: StructSchema, value: JSONRecord, asStored = false): JSONRecord {
  if (asStored) unmarkGivenEmpty(value);
  let out: Record<string, unknown> | undefined;
  const change = (name: string, settled: unknown): void => {
    out ??= { ...value };
    if (settled === undefined) delete out[name];
    else setKey(out, name, settled);
  };
  for (const name in value) {
    const field = schema.byName.get(name);
    if (field === undefined) continue;
    const given = value[name];
    const settled = settledField(field, given, asStored);
    if (settled !== given || given === undefined) change(name, settled);
  }
  for (const field of alwaysShown(schema)) if (!(field.name in value)) change(field.name, settledField(field, undefined, asStored));
  return out ?? value;
}

const shown = new WeakMap<StructSchema, readonly FieldSchema[]>();

function alwaysShown(schema: StructSchema): readonly FieldSchema[] {
  return getOrInsert(shown, schema, () => schema.fields.filter(({ presence }) => presence === "always" || presence === "or-null"));
}

function settledField({ schema, presence }: FieldSchema, given: unknown, asStored: boolean): unknown {
  if (given === undefined || given === null) {
    if (presence === "always") return zeroOf(schema);
    return presence === "or-null" ? null : undefined;
  }
  const settled = settledValue(schema, given, asStored);
  if (asStored && presence === "always" && Array.isArray(settled) && settled.length === 0) return null;
  return presence === "non-zero" && isZero(schema, settled) ? undefined : settled;
}

function settledValue(schema: Schema, value: unknown, asStored: boolean): unknown {
  switch (schema.type) {
    case "struct":
      return settle(schema, value as JSONRecord, asStored);
    case "list":
      return isPlain(schema.items) ? value : settledList(schema.items, value as readonly unknown[], asStored);
    case "map":
      return isPlain(schema.values) ? value : settledMap(schema.values, value as JSONRecord, asStored);
    default:
      return value;
  }
}

const isPlain = ({ type }: Schema): boolean => type !== "struct" && type !== "list" && type !== "map";

function settledList(schema: Schema, list: readonly unknown[], asStored: boolean): readonly unknown[] {
  let out: unknown[] | undefined;
  for (let i = 0; i < list.length; i++) {
    const settled = settledValue(schema, list[i], asStored);
    if (settled === list[i]) continue;
    out ??= [...list];
    out[i] = settled;
  }
  return out ?? list;
}

function settledMap(schema: Schema, map: JSONRecord, asStored: boolean): JSONRecord {
  let out: Record<string, unknown> | undefined;
  for (const key of Object.keys(map)) {
    const settled = settledValue(schema, map[key], asStored);
    if (settled === map[key]) continue;
    out ??= { ...map };
    setKey(out, key, settled);
  }
  return out ?? map;
}

// Variants of an object that differ from it in one field: left out, added, or given another value.
//
// A field that the object lacks is added with a sample value, and the walk continues inside that value. So one small valid object reaches
// every field of its kind.
import { isJSONObject, stringifyExactJSON } from "@lenj/apimachinery";
import type { Schema, StructSchema } from "@lenj/apimachinery/schema";
import { otherValues, sampleValue } from "./sample-values.js";

export type Path = readonly (string | number)[];
export type Manifest = Readonly<Record<string, unknown>>;

export interface Mutation {
  readonly path: Path;
  /** `omit`, `add`, `duplicate`, or `=` and the new value. */
  readonly change: string;
  readonly object: Manifest;
}

/** Whether to vary a field. `owner` is the type that declares it, and `path` ends in its name. */
export type FieldFilter = (owner: StructSchema, path: Path) => boolean;

export function mutationsOf(schema: StructSchema, base: Manifest, isWanted: FieldFilter): Mutation[] {
  const mutations: Mutation[] = [];
  const visit = (type: Schema, root: Manifest, path: Path): void => {
    const current = valueAt(root, path);
    const emit = (change: string, value: unknown): Manifest => {
      const object = withValue(root, path, value) as Manifest;
      if (stringifyExactJSON(value) !== stringifyExactJSON(current)) mutations.push({ path, change, object });
      return object;
    };
    const set = (value: unknown): unknown => emit(`=${shorten(stringifyExactJSON(value))}`, value);
    const name = String(path.findLast((step) => typeof step === "string"));
    if (current === undefined) return visit(type, emit("add", sampleValue(type, name)), path);
    if (valueAt(base, path) !== undefined || isPartOfSample(root, path, mutations)) emit("omit", undefined);
    if (type.type === "struct") {
      set({});
      visitFields(type, root, path);
    } else if (type.type === "list") {
      const items = current as readonly unknown[];
      set([]);
      if (items.length > 0) emit("duplicate", [...items, items[0]]);
      for (let position = 0; position < Math.max(items.length, 1); position++) visit(type.items, root, [...path, position]);
    } else if (type.type === "map") {
      const entries = current as Manifest;
      const [key = "sample"] = Object.keys(entries);
      set({});
      for (const other of ["Not valid!", "other", "example.com/other"])
        emit(`key ${other}`, { ...entries, [other]: entries[key] ?? sampleValue(type.values, name) });
      visit(type.values, root, [...path, key]);
    } else {
      for (const value of otherValues(type, name, current)) set(value);
    }
  };
  const visitFields = (type: StructSchema, root: Manifest, path: Path): void => {
    for (const field of type.fields) if (isWanted(type, [...path, field.name])) visit(field.schema, root, [...path, field.name]);
  };
  visitFields(schema, base, []);
  return mutations;
}

/** Omitting what the last step added would only give the previous object back. */
function isPartOfSample(root: Manifest, path: Path, mutations: readonly Mutation[]): boolean {
  const last = mutations.at(-1);
  return typeof path.at(-1) === "string" && !(last?.object === root && last.path.length === path.length);
}

const shorten = (text: string): string => (text.length > 40 ? `${text.slice(0, 8)}…(${text.length})` : text);

export function formatPath(path: Path): string {
  return path.map((step, position) => (typeof step === "number" ? `[${step}]` : position === 0 ? step : `.${step}`)).join("");
}

function valueAt(root: unknown, path: Path): unknown {
  return path.reduce((value, step) => (value as Manifest | undefined)?.[step], root);
}

/** A copy of `root` with `value` at `path`; undefined removes what is there. */
function withValue(root: unknown, [step, ...rest]: Path, value: unknown): unknown {
  if (step === undefined) return value;
  const child = withValue((root as Manifest)[step], rest, value);
  if (Array.isArray(root)) return root.toSpliced(step as number, 1, ...(child === undefined ? [] : [child]));
  return Object.fromEntries(Object.entries({ ...(root as Manifest), [step]: child }).filter(([, member]) => member !== undefined));
}

/** The JSON merge patch that turns `from` into `to`. */
export function mergePatch(from: unknown, to: unknown): unknown {
  if (!isJSONObject(from) || !isJSONObject(to)) return to ?? null;
  const changed = Object.keys({ ...from, ...to }).filter((key) => from[key] !== to[key]);
  return Object.fromEntries(changed.map((key) => [key, mergePatch(from[key], to[key])]));
}

/** Adds `Type.field` for each field that `value` populates, or, without a value, for each that the schema can reach. */
export function collectFields(schema: Schema, found: Set<string>, value?: unknown): void {
  if (schema.type === "list" || schema.type === "map") {
    const within = schema.type === "list" ? schema.items : schema.values;
    for (const item of value === undefined ? [undefined] : Object.values(value ?? {})) collectFields(within, found, item);
  } else if (schema.type === "struct") {
    for (const field of schema.fields) {
      const name = `${schema.name}.${field.name}`;
      const child = (value as Manifest | null | undefined)?.[field.name];
      if (value === undefined ? found.has(name) : child === undefined) continue;
      found.add(name);
      collectFields(field.schema, found, child);
    }
  }
}

export interface Base {
  /** Unique within the kind, and part of the object's name. */
  readonly title: string;
  readonly name?: string;
  /** "(namespace)" in a string stands for the scenario's namespace. */
  readonly object: Manifest;
  /** Written through the status subresource. */
  readonly status?: Manifest;
}

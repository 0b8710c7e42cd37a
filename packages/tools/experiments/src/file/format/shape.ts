// A file format is declared once, as shapes. Its reader, its JSON Schema and its reference page all derive from them. Pure.
import type { FieldReader } from "./field-reader.js";

export type Schema = Readonly<Record<string, unknown>>;

/** One key of a mapping. */
export interface Field<T> {
  readonly help: string;
  /** Completes "must be". */
  readonly expected?: string;
  readonly schema?: Schema;
  /** The value is, or may be, a mapping of this shape. */
  readonly shape?: Declaration;
  readonly isList?: boolean;
  readonly isRequired?: boolean;
  /** As it would be written in the file. */
  readonly default?: unknown;
  /** The result is meaningless if it reports a problem. */
  read(reader: FieldReader, name: string): T;
}

export type Fields = Readonly<Record<string, Field<unknown>>>;
export type Values<F extends Fields> = { readonly [K in keyof F]: ReturnType<F[K]["read"]> };

/** The keys of a mapping. */
export interface Declaration {
  /** A shape with a title has its own section in the reference. */
  readonly title?: string;
  readonly fields?: Fields;
  /** Their keys are in the same mapping. */
  readonly includes?: readonly Declaration[];
  /** The mapping has exactly one of these keys, and with it the other keys of that shape. */
  readonly oneOf?: Readonly<Record<string, Declaration>>;
}

export interface Shape<T, Context = void> extends Declaration {
  read(reader: FieldReader, context: Context): T;
}

export const readFields = <F extends Fields>(reader: FieldReader, fields: F): Values<F> =>
  Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field.read(reader, name)])) as Values<F>;

/** `convert` checks the fields against each other, and reads `includes` and `oneOf`. */
export function shape<F extends Fields, T, Context = void>(
  declaration: Declaration & { readonly fields: F },
  convert: (values: Values<F>, reader: FieldReader, context: Context) => T,
): Shape<T, Context> {
  return { ...declaration, read: (reader, context) => convert(readFields(reader, declaration.fields), reader, context) };
}

/** Reads the one of `shapes` whose key the mapping has. */
export function readOneOf<Context, S extends Readonly<Record<string, Shape<unknown, Context> | Shape<unknown>>>>(
  reader: FieldReader,
  shapes: S,
  context: Context,
): ReturnType<S[keyof S]["read"]> | undefined {
  const key = reader.kind(Object.keys(shapes));
  return (key && shapes[key]?.read(reader, context as never)) as ReturnType<S[keyof S]["read"]> | undefined;
}

/** A nested mapping. Its value is a function, because its context often depends on other fields. */
export const mappingOf = <T, Context>(nested: Shape<T, Context>, help: string): Field<(context: Context) => T | undefined> => ({
  help,
  shape: nested,
  read: (reader, name) => {
    reader.allow([name]);
    return (context) => reader.mapping(name, (inner) => nested.read(inner, context));
  },
});

/** A list of mappings, as `mappingOf`. */
export const listOf = <T, Context>(item: Shape<T, Context>, lengthMax: number, help: string): Field<(context: Context) => T[]> => ({
  help,
  shape: item,
  isList: true,
  read: (reader, name) => {
    reader.allow([name]);
    return (context) => reader.mappings(name, lengthMax, (inner) => item.read(inner, context));
  },
});

/** `plain`, unless the file has a mapping there. */
export const orMappingOf = <T, M, Context>(plain: Field<T>, nested: Shape<M, Context>): Field<(context: Context) => T | M | undefined> => ({
  ...plain,
  shape: nested,
  read: (reader, name) => {
    if (reader.isMapping(name)) return mappingOf(nested, "").read(reader, name);
    const value = plain.read(reader, name);
    return () => value;
  },
});

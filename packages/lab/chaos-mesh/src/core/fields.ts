// Declarations of fields. Each has its OpenAPI schema, and reads a value of unknown origin into a typed one. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { JSONSchemaProps } from "@lenj/apimachinery/schema";
import { parseDurationNs } from "@lenj/base";
import { durationMsMax } from "@lenj/faults";

export type Path = readonly (string | number)[];

export interface Problem {
  readonly path: Path;
  /** Follows the field's name: "is required". */
  readonly message: string;
}

export const formatPath = (path: Path): string =>
  path.map((step, position) => (typeof step === "number" ? `[${step}]` : position === 0 ? step : `.${step}`)).join("");
export const formatProblem = ({ path, message }: Problem): string => `${formatPath(path)} ${message}`;

export interface Field<T> {
  readonly schema: JSONSchemaProps;
  /** The result is meaningless if it adds to `problems`. */
  readonly read: (value: unknown, path: Path, problems: Problem[]) => T;
}

export type ValueOf<F> = F extends Field<infer T> ? T : never;
type Fields = Readonly<Record<string, Field<unknown>>>;
/** Reports a problem of the field, or of one below it. */
export type Refuse = (message: string, ...below: Path) => void;

/** Checks and converts a value that is valid for `field`. */
export function refine<T, R>(field: Field<T>, convert: (value: T, refuse: Refuse) => R): Field<R> {
  return {
    schema: field.schema,
    read: (given, path, problems) => {
      const count = problems.length;
      const value = field.read(given, path, problems);
      const refuse: Refuse = (message, ...below) => void problems.push({ path: [...path, ...below], message });
      return problems.length > count ? (undefined as R) : convert(value, refuse);
    },
  };
}

const anything: Field<unknown> = { schema: { "x-kubernetes-preserve-unknown-fields": true }, read: (value) => value };

/** `parse` returns undefined or throws if the value is invalid. `expected` completes "must be". */
function scalar<T>(type: string, expected: string, parse: (value: unknown) => T | undefined): Field<T> {
  return refine({ ...anything, schema: { type, description: `Must be ${expected}.` } }, (value, refuse) => {
    let reason = "";
    try {
      const result = parse(value);
      if (result !== undefined) return result;
    } catch (error) {
      reason = `: ${(error as Error).message}`;
    }
    const hint = type === "string" && typeof value !== "string" ? " (in quotes)" : "";
    return refuse(`must be ${expected}${hint}, not ${JSON.stringify(value)}${reason}`) as T;
  });
}

export const parsed = <T>(expected: string, parse: (text: string) => T | undefined): Field<T> =>
  scalar("string", expected, (value) => (typeof value === "string" ? parse(value) : undefined));
export const matching = (expected: string, pattern: RegExp): Field<string> => parsed(expected, (given) => pattern.exec(given)?.input);
export const text = parsed("a string", (given) => given);
export const flag = scalar("boolean", "true or false", (value) => (typeof value === "boolean" ? value : undefined));

export const oneOf = <const T extends string>(...choices: readonly T[]): Field<T> =>
  parsed(`one of ${choices.join(", ")}`, (given) => choices.find((choice) => choice === given));

const within = (value: number, min: number, max: number): number | undefined => (value >= min && value <= max ? value : undefined);

export const integer = (min: number, max = Number.POSITIVE_INFINITY): Field<number> =>
  scalar("integer", `an integer ${Number.isFinite(max) ? `from ${min} to ${max}` : `of at least ${min}`}`, (value) =>
    Number.isSafeInteger(value) ? within(value as number, min, max) : undefined,
  );

export const parseMs = (given: string): number => Number(parseDurationNs(given)) / 1e6;
/** In milliseconds. */
export const duration = parsed("a duration above 0 and up to 576h", (given) => within(parseMs(given), Number.MIN_VALUE, durationMsMax));
export const durationOrZero = parsed("a duration up to 576h", (given) => within(parseMs(given), 0, durationMsMax));
export const percentText = parsed("a number from 0 to 100", (given) =>
  /^\+?[\d.]+(e[+-]?\d+)?$/i.test(given) ? within(Number(given), 0, 100) : undefined,
);

/** A field of Chaos Mesh that Lenj refuses, unless it has its zero value. */
export const unsupported = (reason: string): Field<void> =>
  refine({ ...anything, schema: { ...anything.schema, description: `Not supported: ${reason}.` } }, (value, refuse) => {
    if (!["0", "[]"].includes(JSON.stringify(value))) refuse(`is not supported: ${reason}`);
  });

export const listOf = <T>(item: Field<T>): Field<T[]> => ({
  schema: { type: "array", items: item.schema },
  read: (value, path, problems) => {
    if (Array.isArray(value)) return value.map((one, position) => item.read(one, [...path, position], problems));
    problems.push({ path, message: "must be a list" });
    return [];
  },
});

function entriesOf(value: unknown, path: Path, problems: Problem[]): [string, unknown][] {
  if (isJSONObject(value)) return Object.entries(value);
  problems.push({ path, message: "must be an object" });
  return [];
}

export const mapOf = <T>(item: Field<T>): Field<Record<string, T>> => ({
  schema: { type: "object", additionalProperties: item.schema },
  read: (value, path, problems) =>
    Object.fromEntries(entriesOf(value, path, problems).map(([key, one]) => [key, item.read(one, [...path, key], problems)])),
});

/** Null and the empty string count as absent, as in Go. The schema keeps unknown fields, so that they are refused instead of pruned. */
export function object<Needed extends Fields, Optional extends Fields>(
  required: Needed,
  optional: Optional,
): Field<{ [K in keyof Needed]: ValueOf<Needed[K]> } & { [K in keyof Optional]?: ValueOf<Optional[K]> }> {
  const fields = new Map(Object.entries({ ...required, ...optional }));
  const properties = Object.fromEntries([...fields].map(([name, { schema }]) => [name, schema]));
  const unknown = refine(anything, (_, refuse) => refuse(`is not a known field. Known fields: ${[...fields.keys()].join(", ")}`));
  return {
    schema: { ...anything.schema, type: "object", properties },
    read: (value, path, problems) => {
      const given = entriesOf(value, path, problems).filter(([, one]) => (one ?? "") !== "");
      for (const name of isJSONObject(value) ? Object.keys(required) : [])
        if (!given.some(([key]) => key === name)) problems.push({ path: [...path, name], message: "is required" });
      return Object.fromEntries(
        given.map(([key, one]) => [key, (fields.get(key) ?? unknown).read(one, [...path, key], problems)]),
      ) as never;
    },
  };
}

// The types of plain values in Lenj's own files. Pure.
import { readBitsPerSecond, readBytes, readDurationMs } from "@lenj/lab";
import type { FieldReader } from "./field-reader.js";
import type { Field, Schema } from "./shape.js";

const durationMsMax = 24 * 3_600_000;

export class ValueType<T> {
  constructor(
    readonly schema: Schema,
    /** Completes "must be". */
    readonly expected: string,
    /** Undefined for a value that is not `expected`. `typed` gives a scalar as it was typed. */
    readonly parse: (value: unknown, typed: () => string) => T | undefined,
    /** The problem quotes what this throws. */
    readonly check: (value: T) => unknown = () => {},
  ) {}

  read(reader: FieldReader, name: string): T | undefined {
    const value = reader.read(name, this.expected, this.parse);
    try {
      if (value !== undefined) this.check(value);
    } catch (error) {
      reader.report([name], `is invalid: ${(error as Error).message}`);
    }
    return value;
  }

  optional(help: string): Field<T | undefined> {
    return { help, schema: this.schema, expected: this.expected, read: (reader, name) => this.read(reader, name) };
  }

  /** `standIn` lets the rest of a refused file be checked. */
  required(help: string, standIn: T): Field<T> {
    return { ...this.optional(help), isRequired: true, read: (reader, name) => reader.required(name, this.read(reader, name)) ?? standIn };
  }

  /** `given` is the default as it would be written in the file. */
  or(given: unknown, help: string): Field<T> {
    return {
      ...this.optional(help),
      default: given,
      read: (reader, name) => this.read(reader, name) ?? (this.parse(given, () => String(given)) as T),
    };
  }
}

const string = { type: "string" };
const nonEmpty = (value: unknown): string | undefined => (typeof value === "string" && value !== "" ? value : undefined);

export const text = new ValueType(string, "a string", nonEmpty);
export const scalar = new ValueType({ type: ["string", "number", "boolean"] }, "a string", (value, typed) =>
  typeof value === "object" ? undefined : typed(),
);
export const flag = new ValueType({ type: "boolean" }, "true or false", (value) => (typeof value === "boolean" ? value : undefined));
export const number = new ValueType({ type: "number" }, "a number", (value) =>
  typeof value === "number" && Number.isFinite(value) ? value : undefined,
);

/** A string that `parse` accepts. */
export const parsable = (parse: (text: string) => unknown): ValueType<string> => new ValueType(string, "a string", nonEmpty, parse);

export const textThat = (expected: string, isValid: (text: string) => boolean): ValueType<string> =>
  new ValueType(string, expected, (value) => (typeof value === "string" && isValid(value) ? value : undefined));
export const matching = (expected: string, pattern: RegExp): ValueType<string> => textThat(expected, (given) => pattern.test(given));

export const integer = (minimum: number, maximum: number): ValueType<number> =>
  new ValueType({ type: "integer", minimum, maximum }, `an integer from ${minimum} to ${maximum}`, (value) =>
    within(parseInteger(value) ?? -1, minimum, maximum),
  );

export const oneOf = <T extends string>(choices: readonly T[]): ValueType<T> =>
  new ValueType({ enum: [...choices, ...choices.map(Number).filter(Number.isInteger)] }, `one of ${choices.join(", ")}`, (value) =>
    choices.find((choice) => typeof value !== "object" && choice === String(value)),
  );

/** One of `choices`, or a list of them. */
export const someOf = <T extends string>(choices: readonly T[]): ValueType<T[]> =>
  new ValueType(
    { anyOf: [{ enum: choices }, { type: "array", items: { enum: choices } }] },
    `one or a list of ${choices.join(", ")}`,
    (value) => {
      const found = choices.filter((choice) => [value].flat().includes(choice));
      return found.length > 0 && found.length === [value].flat().length ? found : undefined;
    },
  );

/** YAML reads `0` and `1e9` as numbers. */
const quantity = (schema: Schema, expected: string, parse: (text: string) => number | undefined): ValueType<number> =>
  new ValueType({ type: ["string", "number"], ...schema }, expected, (value) =>
    typeof value === "string" || typeof value === "number" ? parse(String(value)) : undefined,
  );

const durationSchema = { pattern: "^[-+]?(0|([0-9.]+(ns|us|\u00b5s|ms|s|m|h))+)$", maximum: 0 };
const durationFrom = (minMs: number): ValueType<number> =>
  quantity(durationSchema, `a duration from ${minMs}ms to 24h, such as 500ms, 10s or 1m30s`, (given) =>
    within(Math.round(readDurationMs(given) ?? -1), minMs, durationMsMax),
  );

/** These three are in milliseconds. */
export const duration = durationFrom(1);
export const durationOrZero = durationFrom(0);
export const signedDuration = quantity(
  durationSchema,
  "a duration other than 0, such as 30s or -5m",
  (given) => Math.round(readDurationMs(given) ?? 0) || undefined,
);

export const bytes = quantity({}, "a size from 1M to 1Ti, such as 512Mi or 1.5Gi", (given) => within(readBytes(given) ?? 0, 1e6, 2 ** 40));
export const bufferBytes = quantity({}, "a size such as 32Ki or 1Mi", (given) => within(readBytes(given) ?? 0, 1, 2 ** 40));
export const bitsPerSecond = quantity({}, "a rate such as 1.5mbit or 500kbit", readBitsPerSecond);

const percentPattern = { pattern: "^[0-9.]+ ?%$" };
export const percent = new ValueType(
  { ...string, ...percentPattern },
  "a percentage above 0 and at most 100, such as 5%",
  (value) => parsePercent(value) || undefined,
);

export const countOrPercent = new ValueType<{ count: number } | { percent: number }>(
  { type: ["integer", "string"] },
  "an integer or a percentage such as 1%",
  (value) => {
    const [count, percent] = [parseInteger(value), parsePercent(value)];
    return count === undefined ? (percent === undefined ? undefined : { percent }) : { count };
  },
);

/** `item` completes "must be" for an entry that `isValid` refuses. */
export const textList = (
  lengthMax: number,
  item: string,
  help: string,
  isValid = (given: unknown): boolean => typeof given === "string",
): Field<string[]> => ({
  help,
  expected: "a list of strings",
  schema: { type: ["array", "null"], items: string },
  read: (reader, name) =>
    reader.list(name, lengthMax).flatMap((given, index) => {
      if (isValid(given)) return [String(given)];
      reader.report([name, index], `must be ${item}`);
      return [];
    }),
});

const within = (value: number, min: number, max: number): number | undefined => (value >= min && value <= max ? value : undefined);

/** Not negative; it may be quoted. */
function parseInteger(value: unknown): number | undefined {
  return typeof value !== "object" && /^\d+$/.test(String(value)) && Number.isSafeInteger(Number(value)) ? Number(value) : undefined;
}

function parsePercent(value: unknown): number | undefined {
  const match = typeof value === "string" ? /^(\d+(?:\.\d+)?) ?%$/.exec(value) : null;
  return match === null ? undefined : within(Number(match[1]), 0, 100);
}

// Reads the fields of an experiment file and collects every problem. A key without a value counts as absent. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { typedTextOf } from "@lenj/apimachinery/yaml";
import { readBitsPerSecond, readBytes, readDurationMs, suggest } from "@lenj/lab";
import { type FieldPath, type FileProblem, formatPath } from "./file-problems.js";

const durationMsMax = 24 * 3_600_000;
const quotedLengthMax = 60;

export class FieldReader {
  readonly #seen = new Set<string>();
  readonly #tolerated = new Set<string>();
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(
    value: unknown,
    readonly path: FieldPath,
    readonly problems: FileProblem[],
  ) {
    const isMapping = isJSONObject(value);
    this.#fields = isMapping ? (value as Record<string, unknown>) : {};
    if (isMapping) return;
    this.report([], `must be a mapping, is ${describe(value)}`);
    // Its missing fields would only repeat that.
    this.problems = [];
  }

  /** Records a problem of the field at `below`, which is relative to this mapping. `text` follows the field's path. */
  report(below: FieldPath, text: string): void {
    const path = [...this.path, ...below];
    this.problems.push({ path, text: `${formatPath(path)} ${text}` });
  }

  has(name: string): boolean {
    return this.#fields[name] !== undefined && this.#fields[name] !== null;
  }

  text(name: string): string | undefined {
    return this.read(name, "a string", (value) => (typeof value === "string" && value !== "" ? value : undefined));
  }

  /** Any scalar, as it was typed. */
  scalar(name: string): string | undefined {
    return this.read(name, "a string", (value) => (typeof value === "object" ? undefined : typedTextOf(this.#fields, name)));
  }

  matching(name: string, expected: string, pattern: RegExp): string | undefined {
    return this.read(name, expected, (value) => (typeof value === "string" && pattern.test(value) ? value : undefined));
  }

  /** A string that `parse` accepts. The problem quotes what it throws. */
  parsable(name: string, parse: (text: string) => unknown): string | undefined {
    const text = this.text(name);
    try {
      if (text !== undefined) parse(text);
    } catch (error) {
      this.report([name], `is invalid: ${(error as Error).message}`);
    }
    return text;
  }

  number(name: string): number | undefined {
    return this.read(name, "a number", (value) => (typeof value === "number" && Number.isFinite(value) ? value : undefined));
  }

  isMapping(name: string): boolean {
    return isJSONObject(this.#fields[name]);
  }

  /** The one of `keys` that this mapping has. Without it, the other keys cannot be judged. */
  kind<T extends string>(keys: readonly T[]): T | undefined {
    const present = keys.filter((key) => this.has(key));
    if (present.length === 1) return present[0];
    const hint = present.length === 0 ? Object.keys(this.#fields).map((key) => suggest(key, keys)) : [];
    this.report([], `must have one of ${keys.join(", ")}, has ${present.length}.${hint.find((text) => text !== "") ?? ""}`);
    this.allow([], Object.keys(this.#fields));
    return undefined;
  }

  flag(name: string): boolean | undefined {
    return this.read(name, "true or false", (value) => (typeof value === "boolean" ? value : undefined));
  }

  /** An integer in the range. */
  count(name: string, min: number, max: number): number | undefined {
    return this.read(name, `an integer from ${min} to ${max}`, (value) => within(parseInteger(value) ?? -1, min, max));
  }

  /** In milliseconds. */
  duration(name: string, minMs: 0 | 1 = 1): number | undefined {
    return this.#quantity(name, `a duration from ${minMs}ms to 24h, such as 500ms, 10s or 1m30s`, (text) =>
      within(Math.round(readDurationMs(text) ?? -1), minMs, durationMsMax),
    );
  }

  /** In milliseconds, positive or negative. */
  signedDuration(name: string): number | undefined {
    return this.#quantity(
      name,
      "a duration other than 0, such as 30s or -5m",
      (text) => Math.round(readDurationMs(text) ?? 0) || undefined,
    );
  }

  bytes(name: string): number | undefined {
    return this.#quantity(name, "a size from 1M to 1Ti, such as 512Mi or 1.5Gi", (text) => within(readBytes(text) ?? 0, 1e6, 2 ** 40));
  }

  /** In bits per second. */
  rate(name: string): number | undefined {
    return this.#quantity(name, "a rate such as 1.5mbit or 500kbit", readBitsPerSecond);
  }

  oneOf<T extends string>(name: string, choices: readonly T[]): T | undefined {
    return this.read(name, `one of ${choices.join(", ")}`, (value) =>
      choices.find((choice) => typeof value !== "object" && choice === String(value)),
    );
  }

  percent(name: string): number | undefined {
    return this.read(name, "a percentage above 0, such as 5%", (value) => parsePercent(value) || undefined);
  }

  countOrPercent(name: string): { count: number } | { percent: number } | undefined {
    return this.read(name, "an integer or a percentage such as 1%", (value) => {
      const count = parseInteger(value);
      if (count !== undefined) return { count };
      const percent = parsePercent(value);
      return percent === undefined ? undefined : { percent };
    });
  }

  list(name: string, lengthMax: number): readonly unknown[] {
    const items = this.read(name, "a list", (value) => (Array.isArray(value) ? (value as unknown[]) : undefined)) ?? [];
    if (items.length <= lengthMax) return items;
    this.report([name], `has ${items.length} entries; the limit is ${lengthMax}`);
    return items.slice(0, 1);
  }

  /** Reads each mapping of a list with `read`. */
  mappings<T>(name: string, lengthMax: number, read: (reader: FieldReader) => T): T[] {
    return this.list(name, lengthMax).map((item, index) => this.#nested(item, [name, index], read));
  }

  /** Reads the mapping under `name` with `read`. Undefined if it is absent. */
  mapping<T>(name: string, read: (reader: FieldReader) => T): T | undefined {
    this.#seen.add(name);
    return this.has(name) ? this.#nested(this.#fields[name], [name], read) : undefined;
  }

  required<T>(name: string, value: T | undefined): T | undefined {
    if (!this.has(name)) this.report([name], "is required");
    return value;
  }

  /** Accepts keys that the caller checks itself. Only those of `suggested` appear in messages. */
  allow(suggested: readonly string[], others: readonly string[]): void {
    for (const name of suggested) this.#seen.add(name);
    for (const name of others) this.#tolerated.add(name);
  }

  /** Reports the keys that nothing has read, so that a misspelled key is never ignored. */
  finish(): void {
    const known = [...this.#seen].sort();
    for (const name of Object.keys(this.#fields).filter((key) => !this.#seen.has(key) && !this.#tolerated.has(key)))
      this.report([name], `is unknown.${suggest(name, known) || ` The fields here are ${known.join(", ")}.`}`);
  }

  /** `parse` returns undefined for a value that is not `expected`. */
  read<T>(name: string, expected: string, parse: (value: unknown) => T | undefined): T | undefined {
    this.#seen.add(name);
    if (!this.has(name)) return undefined;
    const value = this.#fields[name];
    const parsed = parse(value);
    if (parsed === undefined) this.report([name], `must be ${expected}, is ${describe(value)}`);
    return parsed;
  }

  /** YAML reads `0` and `1e9` as numbers. */
  #quantity(name: string, expected: string, parse: (text: string) => number | undefined): number | undefined {
    return this.read(name, expected, (value) =>
      typeof value === "string" || typeof value === "number" ? parse(String(value)) : undefined,
    );
  }

  #nested<T>(value: unknown, below: FieldPath, read: (reader: FieldReader) => T): T {
    const reader = new FieldReader(value, [...this.path, ...below], this.problems);
    const result = read(reader);
    reader.finish();
    return result;
  }
}

const within = (value: number, min: number, max: number): number | undefined => (value >= min && value <= max ? value : undefined);

/** Not negative; it may be quoted. */
function parseInteger(value: unknown): number | undefined {
  return typeof value !== "object" && /^\d{1,15}$/.test(String(value)) ? Number(value) : undefined;
}

function parsePercent(value: unknown): number | undefined {
  const match = typeof value === "string" ? /^(\d+(?:\.\d+)?) ?%$/.exec(value) : null;
  return match === null ? undefined : within(Number(match[1]), 0, 100);
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (value === undefined || value === null) return "empty";
  const text = typeof value === "object" ? "a mapping" : JSON.stringify(value);
  return text.length > quotedLengthMax ? `${text.slice(0, quotedLengthMax)}...` : text;
}

// Reads the fields of a mapping in one of Lenj's own files, and collects every problem. A key without a value counts as absent. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import { typedTextOf } from "@lenj/apimachinery/yaml";
import { suggest } from "@lenj/lab";
import { type FieldPath, type FileProblem, formatPath } from "../file-problems.js";

const quotedLengthMax = 60;

export class FieldReader {
  readonly #seen = new Set<string>();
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

  isMapping(name: string): boolean {
    return isJSONObject(this.#fields[name]);
  }

  /** The one of `keys` that this mapping has. Without it, the other keys cannot be judged. */
  kind<T extends string>(keys: readonly T[]): T | undefined {
    const present = keys.filter((key) => this.has(key));
    if (present.length === 1) return present[0];
    const hint = present.length === 0 ? Object.keys(this.#fields).map((key) => suggest(key, keys)) : [];
    this.report([], `must have one of ${keys.join(", ")}, has ${present.length}.${hint.find((text) => text !== "") ?? ""}`);
    this.allow(Object.keys(this.#fields));
    return undefined;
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

  /** Accepts keys that the caller checks itself. */
  allow(names: readonly string[]): void {
    for (const name of names) this.#seen.add(name);
  }

  /** Reports the keys that nothing has read, so that a misspelled key is never ignored. */
  finish(): void {
    const known = [...this.#seen].sort();
    for (const name of Object.keys(this.#fields).filter((key) => !this.#seen.has(key)))
      this.report([name], `is unknown.${suggest(name, known) || ` The fields here are ${known.join(", ")}.`}`);
  }

  /** `parse` returns undefined for a value that is not `expected`. */
  read<T>(name: string, expected: string, parse: (value: unknown, typed: () => string) => T | undefined): T | undefined {
    this.#seen.add(name);
    if (!this.has(name)) return undefined;
    const value = this.#fields[name];
    const parsed = parse(value, () => typedTextOf(this.#fields, name));
    if (parsed === undefined) this.report([name], `must be ${expected}, is ${describe(value)}`);
    return parsed;
  }

  #nested<T>(value: unknown, below: FieldPath, read: (reader: FieldReader) => T): T {
    const reader = new FieldReader(value, [...this.path, ...below], this.problems);
    const result = read(reader);
    reader.finish();
    return result;
  }
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if ((value ?? "") === "") return "empty";
  const text = typeof value === "object" ? "a mapping" : JSON.stringify(value);
  return text.length > quotedLengthMax ? `${text.slice(0, quotedLengthMax)}...` : text;
}

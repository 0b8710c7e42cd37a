// Reads a command's options from a YAML file whose keys are flag names. Pure.
import { parseUserFile, type YAMLDocument } from "@lenj/apimachinery/yaml";
import { meaningOf } from "./yaml-values.js";

export interface Setting {
  /** The flag without its dashes: "node-memory". */
  readonly name: string;
  /** Whether the flag takes no value. */
  readonly isSwitch: boolean;
  /** How a YAML list is read: as a repeated flag, or as one value with commas. Absent: a list is refused. */
  readonly list?: "repeated" | "joined" | undefined;
  /** Reads a structured value, in place of `parse`. */
  readonly read?: (given: unknown) => unknown;
  /** The flag's parser; `previous` is the result for the preceding items of a list. Throws Error for an invalid value. */
  readonly parse: (text: string, previous: unknown) => unknown;
}

/** Reading stops after this many. */
const problemsMax = 20;

/** Returns the values by name. Throws Error with the file, line and key of every problem. */
export function readSettings(file: string, text: string, settings: readonly Setting[]): ReadonlyMap<string, unknown> {
  const { value, duplicates } = parseFile(file, text);
  const problems = duplicates.map((problem) => `${file}: ${problem}`);
  const values = new Map<string, unknown>();
  if (value !== null && (typeof value !== "object" || Array.isArray(value)))
    throw new Error(`${file}:1: must be a mapping, such as nodes: 3`);
  const entries = Object.entries(value ?? {});
  const foreign = describeManifest(Object.fromEntries(entries));
  if (foreign !== undefined) throw new Error(`${file}: ${foreign}`);
  const names = settings.map((one) => one.name);
  let hasUnknownKey = false;
  for (const [name, given] of entries) {
    if (problems.length >= problemsMax) break;
    const setting = settings.find((one) => one.name === name);
    try {
      if (setting === undefined) throw new Error(`is not a known option${hasUnknownKey ? "" : `: must be one of ${names.join(", ")}`}`);
      // A key whose entries are all commented out has no value.
      const parsed = given === null ? undefined : readValue(setting, given);
      if (parsed !== undefined) values.set(setting.name, parsed);
    } catch (error) {
      hasUnknownKey ||= setting === undefined;
      problems.push(`${file}:${lineOf(text, name)}: ${name} ${lowerFirst((error as Error).message)}`);
    }
  }
  if (problems.length > 0) throw new Error(problems.slice(0, problemsMax).join("\n"));
  return values;
}

function describeManifest({ apiVersion, kind }: Readonly<Record<string, unknown>>): string | undefined {
  if (typeof apiVersion !== "string") return undefined;
  return `this is a Kubernetes manifest (${String(kind)}), not a file of options. Apply it with kubectl once the lab is up.`;
}

function parseFile(file: string, text: string): YAMLDocument {
  try {
    const [first = { value: null, duplicates: [], line: 1 }, second] = parseUserFile(text, { asTyped: true });
    if (second !== undefined) throw new Error(`line ${second.line}: a second document begins here, but only one is allowed`);
    return first;
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}

function readValue({ isSwitch, list, parse, read }: Setting, given: unknown): unknown {
  if (read !== undefined) return read(given);
  if (isSwitch) {
    const value = meaningOf(given);
    if (typeof value !== "boolean") throw new Error("must be true or false");
    return value;
  }
  if (Array.isArray(given) && list === undefined) throw new Error("must be a single value, not a list");
  const items: readonly unknown[] = Array.isArray(given) ? given : [given];
  if (!items.every((item) => typeof item === "string")) throw new Error("must be a string or a number");
  const texts = list === "joined" ? [items.join()] : items.map(String);
  // An empty list replaces what the lab remembers.
  if (texts.length === 0) return [];
  return texts.reduce<unknown>((previous, item) => {
    try {
      return parse(item, previous);
    } catch (error) {
      // YAML has more ways to write a number than a flag has, such as 1_000.
      const value = meaningOf(item);
      if (typeof value !== "number") throw error;
      return parse(String(value), previous);
    }
  }, undefined);
}

/** All keys are top-level, so the first line that begins with the key is the right one. */
function lineOf(text: string, key: string): number {
  const found = text.split("\n").findIndex((line) => /^[\s{,"']*([^:"']*)/.exec(line)?.[1]?.trimEnd() === key);
  return found < 0 ? 1 : found + 1;
}

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

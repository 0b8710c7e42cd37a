// The options of a command from a file: each by the name of its flag. Pure.
import { parseYAML, type YAMLDocument } from "@lenj/apimachinery/yaml";

export interface Setting {
  /** The flag without its dashes: "node-memory". */
  readonly name: string;
  /** Whether it stands alone on a command line. */
  readonly isSwitch: boolean;
  /** How a YAML list is read: as a repeated flag, or as one value with commas. Absent: a list is refused. */
  readonly list?: "repeated" | "joined" | undefined;
  /** As for the command line; `previous` is what an earlier value of a list gave. Throws Error for what it does not take. */
  readonly parse: (text: string, previous: unknown) => unknown;
}

/** Reading stops after this many. */
const problemsMax = 20;

/** Values by name. Throws Error that names file, line and key of everything that is wrong. */
export function readSettings(file: string, text: string, settings: readonly Setting[]): ReadonlyMap<string, unknown> {
  const { value, duplicates } = parseFile(file, text);
  const problems = duplicates.map((problem) => `${file}: ${problem}`);
  const values = new Map<string, unknown>();
  if (value !== null && (typeof value !== "object" || Array.isArray(value)))
    throw new Error(`${file}:1: must be a mapping, such as nodes: 3`);
  const entries = Object.entries(value ?? {});
  const foreign = describeForeignFile(Object.fromEntries(entries));
  if (foreign !== undefined) throw new Error(`${file}: ${foreign}`);
  const names = settings.map((one) => one.name);
  let hasUnknownKey = false;
  for (const [name, given] of entries) {
    if (problems.length >= problemsMax) break;
    const setting = settings.find((one) => one.name === name);
    try {
      if (setting === undefined) throw new Error(hasUnknownKey ? "is no option" : `is no option: must be one of ${names.join(", ")}`);
      // A key whose entries are all commented out has no value.
      const parsed = given === null ? undefined : readValue(setting, given);
      if (parsed !== undefined) values.set(name, parsed);
    } catch (error) {
      hasUnknownKey ||= setting === undefined;
      problems.push(`${file}:${lineOf(text, name)}: ${name} ${lowerFirst((error as Error).message)}`);
    }
  }
  if (problems.length > 0) throw new Error(problems.slice(0, problemsMax).join("\n"));
  return values;
}

function describeForeignFile({ apiVersion, kind }: Readonly<Record<string, unknown>>): string | undefined {
  if (typeof apiVersion !== "string") return undefined;
  const tool = apiVersion.startsWith("kind.") ? "kind" : apiVersion.startsWith("k3d.") ? "k3d" : undefined;
  return tool === undefined
    ? `this is a Kubernetes manifest (${String(kind)}), not a file of options. Apply it with kubectl once the lab is up.`
    : `this is a configuration file of ${tool}. Lenj's keys are the flag names of \`lenj up\`; docs/concepts/differences.md lists the equivalents.`;
}

function parseFile(file: string, text: string): YAMLDocument {
  try {
    return parseYAML(text);
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`, { cause: error });
  }
}

function readValue({ isSwitch, list, parse }: Setting, given: unknown): unknown {
  if (isSwitch) {
    if (typeof given !== "boolean") throw new Error("must be true or false");
    return given;
  }
  if (Array.isArray(given) && list === undefined) throw new Error("must be a single value, not a list");
  const items: readonly unknown[] = Array.isArray(given) ? given : [given];
  if (!items.every((item) => ["string", "number", "bigint"].includes(typeof item))) throw new Error("must be a text or a number");
  const texts = list === "joined" ? [items.join()] : items.map(String);
  return texts.reduce<unknown>((previous, item) => parse(item, previous), undefined);
}

/** The keys stand at the top, so the first line that begins with one is its own. */
function lineOf(text: string, key: string): number {
  const found = text.split("\n").findIndex((line) => /^[\s{,"']*([^:"']*)/.exec(line)?.[1]?.trimEnd() === key);
  return found < 0 ? 1 : found + 1;
}

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

import { readFileSync } from "node:fs";
import { parseYAML } from "@lenj/apimachinery/yaml";
import { type Known, refuseUnknownFields } from "../../auth/known-fields.js";

/** Undefined where no file is named. Throws Error naming the file that cannot be read. */
export function readTextFile(file: string): string | undefined {
  if (file === "") return undefined;
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    throw new Error(`Cannot read ${file}: ${(cause as Error).message}`, { cause });
  }
}

/** Gives `use` the object in the file, if one is named. Throws Error naming the file that is wrong. */
export function readConfiguration<V, T>(
  file: string,
  kind: string,
  fields: Readonly<Record<string, Known>>,
  use: (value: V) => T,
): T | undefined {
  const text = readTextFile(file);
  if (text === undefined) return undefined;
  try {
    const value = (parseYAML(text).value ?? {}) as V & { kind?: string };
    if (value.kind !== kind) throw new Error(`kind must be ${kind}, not ${JSON.stringify(value.kind ?? "")}`);
    refuseUnknownFields(value, { apiVersion: true, kind: true, ...fields });
    return use(value);
  } catch (cause) {
    throw new Error(`Cannot use ${file}: ${(cause as Error).message}`, { cause });
  }
}

// Reads files, and the objects in them.
import { isJSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { resolvePath } from "@lenj/shell/files";
import type { Process } from "@lenj/shell/process";
import { quote } from "../cli/errors.js";

export function readFile({ files, cwd }: Process, path: string): string {
  if (files.typeOf(resolvePath(cwd, path)) === undefined) throw new Error(`error reading ${path}: no such file or directory`);
  return files.read(resolvePath(cwd, path));
}

/** A List is replaced by its items. */
export function parseDocuments(text: string, source: string): unknown[] {
  try {
    return parseYAMLDocuments(text).flatMap(({ value }) =>
      isJSONObject(value) && Array.isArray(value["items"]) ? value["items"] : [value],
    );
  } catch (error) {
    throw new Error(`error parsing ${source}: error converting YAML to JSON: ${messageOf(error)}`);
  }
}

export function checkObject(value: unknown, source: string): KubeObject {
  const problems = isJSONObject(value)
    ? ["apiVersion", "kind"]
        .filter((key) => typeof value[key] !== "string")
        .map((key) => `${key} ${value[key] ? "isn't string type" : "not set"}`)
    : ["invalid object to validate"];
  if (problems.length === 0) return value as KubeObject;
  const problem = problems.length === 1 ? problems[0] : `[${problems.join(", ")}]`;
  throw new Error(
    `error validating ${quote(source)}: error validating data: ${problem}; if you choose to ignore these errors, turn validation off with --validate=false`,
  );
}

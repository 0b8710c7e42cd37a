// Reads the objects of -f.

import { isJSONObject } from "@lenj/apimachinery";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { resolvePath } from "@lenj/shell/files";
import { type Process, readAll } from "@lenj/shell/process";
import { quote, unsupported } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";

export interface Manifest {
  /** The file name, or "STDIN". */
  readonly source: string;
  readonly object: KubeObject;
}

export async function readManifests(call: Invocation): Promise<Manifest[]> {
  const { io, flags } = call;
  const manifests: Manifest[] = [];
  const paths = flags.list("filename").flatMap((path) => {
    if (/^https?:\/\//.test(path)) throw unsupported("URLs in -f", "Save the manifest in a file first.");
    if (path === "-") return [path];
    const type = io.files.typeOf(resolvePath(io.cwd, path));
    if (type === undefined) throw new Error(`the path ${quote(path)} does not exist`);
    return type === "file" ? [path] : listManifests(io, path, flags.is("recursive"));
  });
  if (paths.length === 0)
    throw new Error(`error reading [${flags.list("filename").join(" ")}]: recognized file extensions are [.json .yaml .yml]`);
  await call.each(paths, async (path) => {
    const source = path === "-" ? "STDIN" : path;
    const text = path === "-" ? await readAll(io.stdin) : readFile(io, path);
    await call.each(parseDocuments(text, source), (value) => void manifests.push({ source, object: checkObject(value, source) }));
  });
  return manifests;
}

export function readFile({ files, cwd }: Process, path: string): string {
  if (files.typeOf(resolvePath(cwd, path)) === undefined) throw new Error(`error reading ${path}: no such file or directory`);
  return files.read(resolvePath(cwd, path));
}

function listManifests(io: Process, directory: string, isRecursive: boolean): string[] {
  return io.files.list(resolvePath(io.cwd, directory)).flatMap((name) => {
    const path = `${directory.replace(/\/+$/, "")}/${name}`.replace(/^\.\//, "");
    if (io.files.typeOf(resolvePath(io.cwd, path)) === "directory") return isRecursive ? listManifests(io, path, true) : [];
    return /\.(json|ya?ml)$/.test(name) ? [path] : [];
  });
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

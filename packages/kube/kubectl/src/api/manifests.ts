// Reads the objects of -f and -k.
import type { KubeObject } from "@lenj/client";
import { resolvePath } from "@lenj/shell/files";
import { type Process, readAll } from "@lenj/shell/process";
import { quote, unsupported } from "../cli/errors.js";
import type { Invocation } from "../cli/invocation.js";
import { buildKustomization } from "../kustomize/build.js";
import { checkObject, parseDocuments, readFile } from "./documents.js";

export interface Manifest {
  /** The file name, or "STDIN". */
  readonly source: string;
  readonly object: KubeObject;
}

export async function readManifests(call: Invocation): Promise<Manifest[]> {
  const { io, flags } = call;
  const directory = flags.text("kustomize");
  if (directory !== undefined) {
    if (flags.has("filename")) throw new Error("only one of -f or -k can be specified");
    return buildKustomization(io, directory).map((object) => ({ source: directory, object }));
  }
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

function listManifests(io: Process, directory: string, isRecursive: boolean): string[] {
  return io.files.list(resolvePath(io.cwd, directory)).flatMap((name) => {
    const path = `${directory.replace(/\/+$/, "")}/${name}`.replace(/^\.\//, "");
    if (io.files.typeOf(resolvePath(io.cwd, path)) === "directory") return isRecursive ? listManifests(io, path, true) : [];
    return /\.(json|ya?ml)$/.test(name) ? [path] : [];
  });
}

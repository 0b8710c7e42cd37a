// A file system in memory, for text files.
import { pathSegments } from "@lenj/base";
import type { FileSystem } from "./process.js";

const reasons = {
  ENOENT: "No such file or directory",
  EISDIR: "Is a directory",
  ENOTDIR: "Not a directory",
  EEXIST: "File exists",
  EROFS: "Read-only file system",
  EACCES: "Permission denied",
  ENOSPC: "No space left on device",
} as const;

export class FileError extends Error {
  constructor(
    readonly code: keyof typeof reasons,
    readonly path: string,
  ) {
    super(`${path}: ${reasons[code]}`);
  }
}

export const resolvePath = (cwd: string, path: string): string =>
  `/${pathSegments(path.startsWith("/") ? path : `${cwd}/${path}`).join("/")}`;

export const baseName = (path: string): string => path.slice(path.lastIndexOf("/") + 1);

/** The same file system, with one more file that can be read. */
export const withFile = (files: FileSystem, added: string, text: string): FileSystem => ({
  typeOf: (path) => (path === added ? "file" : files.typeOf(path)),
  read: (path) => (path === added ? text : files.read(path)),
  write: files.write.bind(files),
  list: files.list.bind(files),
  createDirectory: files.createDirectory.bind(files),
  remove: files.remove.bind(files),
});

/** A longer file gives ENOSPC, so that a runaway script cannot exhaust the memory. */
const fileLengthMax = 64 * 1024 * 1024;

type Directory = Map<string, Directory | string>;

/** The entries of a directory by name: the text of a file, or another directory. */
export type FileTree = ReadonlyMap<string, FileTree | string>;

const copyOf = (tree: FileTree): Directory =>
  new Map([...tree].map(([name, entry]) => [name, typeof entry === "string" ? entry : copyOf(entry)]));

export class MemoryFiles implements FileSystem {
  #root: Directory = new Map();

  /** `initial` has the text of each file by its absolute path. */
  constructor(initial: Readonly<Record<string, string>> = {}) {
    for (const [path, text] of Object.entries(initial)) {
      this.createDirectory(resolvePath(path, ".."));
      this.write(path, text);
    }
  }

  copyTree(): FileTree {
    return copyOf(this.#root);
  }

  replaceTree(tree: FileTree): void {
    this.#root = copyOf(tree);
  }

  typeOf(path: string): "file" | "directory" | undefined {
    const entry = this.#find(path);
    if (entry === undefined) return undefined;
    return typeof entry === "string" ? "file" : "directory";
  }

  read(path: string): string {
    const entry = this.#find(path);
    if (typeof entry !== "string") throw new FileError(entry === undefined ? "ENOENT" : "EISDIR", path);
    return entry;
  }

  write(path: string, text: string): void {
    if (this.typeOf(path) === "directory") throw new FileError("EISDIR", path);
    if (text.length > fileLengthMax) throw new FileError("ENOSPC", path);
    this.#directory(resolvePath(path, ".."), path).set(baseName(path), text);
  }

  list(path: string): string[] {
    return [...this.#directory(path, path).keys()].sort();
  }

  createDirectory(path: string): void {
    const type = this.typeOf(path);
    if (type === "file") throw new FileError("EEXIST", path);
    if (type === "directory") return;
    const parent = resolvePath(path, "..");
    this.createDirectory(parent);
    this.#directory(parent, path).set(baseName(path), new Map());
  }

  remove(path: string): void {
    if (!this.#directory(resolvePath(path, ".."), path).delete(baseName(path))) throw new FileError("ENOENT", path);
  }

  #find(path: string): Directory | string | undefined {
    let entry: Directory | string | undefined = this.#root;
    for (const name of path.split("/")) if (name !== "") entry = entry instanceof Map ? entry.get(name) : undefined;
    return entry;
  }

  #directory(path: string, reportedPath: string): Directory {
    const entry = this.#find(path);
    if (entry instanceof Map) return entry;
    throw new FileError(entry === undefined ? "ENOENT" : "ENOTDIR", reportedPath);
  }
}

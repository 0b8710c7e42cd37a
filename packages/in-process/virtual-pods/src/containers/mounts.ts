// A file system with bind mounts.
import { baseName, FileError, resolvePath } from "@lenj/shell/files";
import type { FileSystem } from "@lenj/shell/process";

export interface Mount {
  readonly target: string;
  readonly files: FileSystem;
  /** A path in `files`. Default: "/". */
  readonly source?: string;
  readonly isReadOnly?: boolean;
}

const prefixOf = (directory: string): string => (directory === "/" ? "/" : `${directory}/`);

/** Also creates the parent directories. */
export function writeFile(files: FileSystem, path: string, text: string): void {
  files.createDirectory(resolvePath(path, ".."));
  files.write(path, text);
}

export class MountedFiles implements FileSystem {
  readonly mounts: readonly Mount[];

  /** Of several mounts on one path, the last counts. */
  constructor(root: Omit<Mount, "target">, mounts: readonly Mount[]) {
    this.mounts = [{ ...root, target: "/" }, ...mounts].sort((one, other) => one.target.length - other.target.length);
    for (const { target } of mounts) root.files.createDirectory(resolvePath(target, ".."));
  }

  typeOf(path: string): "file" | "directory" | undefined {
    return this.#access(path, "read", (files, inner) => files.typeOf(inner));
  }

  read(path: string): string {
    return this.#access(path, "read", (files, inner) => files.read(inner));
  }

  write(path: string, text: string): void {
    this.#access(path, "write", (files, inner) => files.write(inner, text));
  }

  list(path: string): string[] {
    const mountPoints = this.mounts.flatMap(({ target }) =>
      target !== "/" && resolvePath(target, "..") === path ? [baseName(target)] : [],
    );
    return [...new Set([...this.#access(path, "read", (files, inner) => files.list(inner)), ...mountPoints])].sort();
  }

  createDirectory(path: string): void {
    if (this.typeOf(path) !== "directory") this.#access(path, "write", (files, inner) => files.createDirectory(inner));
  }

  /** A mount point is emptied, but stays. */
  remove(path: string): void {
    if (this.mounts.some(({ target }) => prefixOf(target).startsWith(prefixOf(path)))) {
      if (this.typeOf(path) === "directory") for (const name of this.list(path)) this.remove(resolvePath(path, name));
      throw new FileError("EACCES", path);
    }
    this.#access(path, "write", (files, inner) => files.remove(inner));
  }

  mountOf(path: string): Mount {
    return this.mounts.findLast((one) => prefixOf(path).startsWith(prefixOf(one.target))) as Mount;
  }

  #access<T>(path: string, mode: "read" | "write", use: (files: FileSystem, innerPath: string) => T): T {
    const { target, files, source = "/", isReadOnly } = this.mountOf(path);
    if (mode === "write" && isReadOnly) throw new FileError("EROFS", path);
    try {
      return use(files, resolvePath(source, `./${path.slice(target.length)}`));
    } catch (error) {
      throw error instanceof FileError ? new FileError(error.code, path) : error;
    }
  }
}

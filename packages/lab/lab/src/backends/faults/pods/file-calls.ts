// The system calls that an I/O fault affects, under the names of FUSE operations that Chaos Mesh uses. Pure.
import { attempt } from "@lenj/base";

/** The positions of the arguments that name a file: a descriptor, a path, or a path relative to a descriptor. */
export interface FileArguments {
  readonly descriptor?: number;
  readonly path?: number;
  /** Of open(2). They tell `open`, `opendir` and `create` apart. */
  readonly openFlags?: number;
  /** The address of the `struct open_how` of openat2(2), which begins with those flags. */
  readonly openHow?: number;
  /** Of unlinkat(2). They tell `unlink` and `rmdir` apart. */
  readonly unlinkFlags?: number;
}

export interface FileCall extends FileArguments {
  readonly name: string;
  readonly method: string;
}

const calls = (method: string, at: FileArguments, names: string): FileCall[] => names.split(" ").map((name) => ({ name, method, ...at }));
const [byDescriptor, byPath, relative] = [{ descriptor: 0 }, { path: 0 }, { descriptor: 0, path: 1 }];

export const fileCalls: readonly FileCall[] = [
  calls("read", byDescriptor, "read pread64 readv preadv preadv2 copy_file_range splice"),
  calls("read", { descriptor: 1 }, "sendfile"),
  calls("write", byDescriptor, "write pwrite64 writev pwritev pwritev2 fallocate sendfile"),
  calls("write", { descriptor: 2 }, "copy_file_range splice"),
  calls("fsync", byDescriptor, "fsync fdatasync sync_file_range syncfs"),
  calls("open", { ...byPath, openFlags: 1 }, "open"),
  calls("open", { ...relative, openFlags: 2 }, "openat"),
  calls("open", { ...relative, openHow: 2 }, "openat2"),
  calls("create", byPath, "creat"),
  calls("readdir", byDescriptor, "getdents getdents64"),
  calls("getattr", byDescriptor, "fstat"),
  calls("getattr", byPath, "stat lstat"),
  calls("getattr", relative, "newfstatat statx"),
  calls("setattr", byDescriptor, "ftruncate fchmod fchown"),
  calls("setattr", byPath, "truncate chmod chown lchown"),
  calls("setattr", relative, "fchmodat fchmodat2 fchownat utimensat"),
  ...["mkdir", "mknod", "rename", "link", "readlink"].flatMap((name) => [calls(name, byPath, name), calls(name, relative, `${name}at`)]),
  ...["statfs", "getxattr", "setxattr", "listxattr", "removexattr"].flatMap((name) => [
    calls(name, byPath, name),
    calls(name, byDescriptor, `f${name}`),
  ]),
  ...["unlink", "rmdir", "access"].map((name) => calls(name, byPath, name)),
  calls("unlink", { ...relative, unlinkFlags: 2 }, "unlinkat"),
  calls("access", relative, "faccessat faccessat2"),
  calls("rename", relative, "renameat2"),
  ...["rename", "link"].flatMap((name) => [calls(name, { path: 1 }, name), calls(name, { descriptor: 2, path: 3 }, `${name}at`)]),
  calls("rename", { descriptor: 2, path: 3 }, "renameat2"),
  calls("symlink", { path: 1 }, "symlink"),
  calls("symlink", { descriptor: 1, path: 2 }, "symlinkat"),
].flat();

export const fileMethods: readonly string[] = [...new Set(fileCalls.map(({ method }) => method)), "opendir"].sort();

/** These act on a symbolic link itself, and not on its target. */
export const methodsOnLinks: readonly string[] = ["unlink", "rmdir", "rename", "link", "symlink", "readlink", "mkdir", "mknod"];

/** The whole names that a pattern begins with, before its first wildcard. */
export const literalPrefixOf = (pattern: string): string => /^(\/[^/*?[]+(?=\/|$))*/.exec(pattern)?.[0] ?? "";

/** On a full volume, a program can still read and delete files. */
export const methodsNeedingSpace: readonly string[] = ["write", "create", "mkdir", "mknod", "symlink", "link"];

/** `*` and `?` match within a name, `**` across directories. Throws SyntaxError for an invalid `[...]`. */
export function compileGlob(pattern: string): RegExp {
  const wildcards: Readonly<Record<string, string>> = { "**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]", "[!": "[^" };
  return new RegExp(`^${pattern.replace(/\*\*\/?|\[!|[*?.+^$(){}|\\]/g, (token) => wildcards[token] ?? `\\${token}`)}$`, "s");
}

export const isPathPattern = (pattern: string): boolean => /^(\/|\*\*)/.test(pattern) && attempt(() => compileGlob(pattern)) !== undefined;

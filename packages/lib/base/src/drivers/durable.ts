// Writes that survive a power cut of the host. All of Lenj's state is written through this file; scripts/durable-writes.grit checks that.
//
// D1. A file's content is synced before it gets its name, so a name never leads to an empty or partial file.
// D2. A name is stored in its directory, which is synced after every change (fsync(2), NOTES).
import { execFile } from "node:child_process";
import {
  chmodSync,
  chownSync,
  closeSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { open, readdir } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { promisify } from "node:util";
import { attempt, hasCode } from "../errors.js";

export interface WriteOptions {
  /** Default: the mode of the file that is replaced, or 0o600. */
  readonly mode?: number;
  /** Added to the file's name while it is written. A file of that name is overwritten. Default: ".tmp". */
  readonly draftSuffix?: string;
}

export interface DurableFile extends WriteOptions {
  readonly path: string;
  readonly content: string | Uint8Array;
}

const isWindows = process.platform === "win32";
/** Windows flushes only files that are open for writing. */
const syncFlags = isWindows ? "r+" : "r";
const openFilesMax = 32;
/** Each fsync waits for the disk, so for more files one syncfs(2) is faster, although it also writes other programs' data. */
const singleSyncsMax = 256;
const linksMax = 40;

/** Replaces a file atomically. A symbolic link stays, and its target is replaced. Root keeps the file's owner. */
export function writeDurably(path: string, content: string | Uint8Array, options: WriteOptions = {}): void {
  const { draft, target } = writeDraft({ ...options, path, content });
  try {
    publishFile(draft, target);
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
}

/** Like {@link writeDurably} for each file, but the files share their waits for the disk, and the event loop keeps running. */
export async function writeAllDurably(files: readonly DurableFile[]): Promise<void> {
  const drafts: Draft[] = [];
  try {
    for (const file of files) drafts.push(writeDraft(file));
    await syncAll(drafts.map(({ draft }) => draft));
    for (const { draft, target } of drafts) renameSync(draft, target);
  } catch (error) {
    for (const { draft } of drafts) rmSync(draft, { force: true });
    throw error;
  }
  await syncAll([...new Set(drafts.map(({ target }) => dirname(target)))]);
}

interface Draft {
  readonly draft: string;
  readonly target: string;
}

function writeDraft({ path, content, mode, draftSuffix = ".tmp" }: DurableFile): Draft {
  const target = followLinks(path);
  const draft = target + draftSuffix;
  const before = statSync(target, { throwIfNoEntry: false });
  try {
    rmSync(draft, { force: true });
    writeFileSync(draft, content, { mode: 0o600, flag: "wx" });
    // In a user namespace, the owner may have no ID.
    if (before !== undefined && process.getuid?.() === 0)
      attempt(() => chownSync(draft, before.uid, before.gid), hasCode("EINVAL", "EPERM"));
    // Some file systems have no modes.
    if (!isWindows) attempt(() => chmodSync(draft, mode ?? (before?.mode ?? 0o600) & 0o777), hasCode("EPERM", "ENOTSUP"));
  } catch (error) {
    rmSync(draft, { force: true });
    // Node.js names no file when a write fails, as it does on a full disk.
    if (error instanceof Error && !("path" in error)) error.message += ` '${target}'`;
    throw error;
  }
  return { draft, target };
}

/** The file that `path` leads to, which need not exist. */
export function followLinks(path: string): string {
  let target = path;
  for (let links = 0; lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink() === true; links++) {
    if (links === linksMax) throw new Error(`Cannot write ${path}: too many levels of symbolic links`);
    target = resolve(realpathSync(dirname(target)), readlinkSync(target));
  }
  return target;
}

/** The content of a JSON file; undefined if it does not exist. Throws Error that names a damaged file and ends with `advice`. */
export function readStateFile<T extends object>(path: string, advice: string): T | undefined {
  if (statSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
  const text = readFileSync(path, "utf8");
  try {
    const content: unknown = JSON.parse(text);
    if (typeof content !== "object" || content === null) throw new TypeError("it holds no object");
    return content as T;
  } catch (cause) {
    throw new DamagedFileError(`${path} is ${text === "" ? "empty" : "damaged"}. ${advice}`.trimEnd(), { cause });
  }
}

/** Whether {@link readStateFile} would refuse the file. */
export function isDamaged(path: string): boolean {
  try {
    readStateFile(path, "");
    return false;
  } catch (error) {
    if (error instanceof DamagedFileError) return true;
    throw error;
  }
}

class DamagedFileError extends Error {}

/** Gives a complete file its name. */
export function publishFile(draft: string, path: string): void {
  syncPath(draft);
  renameDurably(draft, path);
}

/** Gives a complete file or directory tree its name, without blocking the event loop. */
export async function publishTree(draft: string, path: string): Promise<void> {
  await syncTree(draft);
  renameDurably(draft, path);
}

/** For a file or tree whose content is durable already. */
export function renameDurably(from: string, to: string): void {
  renameSync(from, to);
  for (const directory of new Set([dirname(to), dirname(from)])) syncPath(directory);
}

/** Removes a file, if it exists. */
export function removeDurably(path: string): void {
  rmSync(path, { force: true });
  attempt(() => syncPath(dirname(path)), hasCode("ENOENT"));
}

/** Creates a directory and its missing parents. Existing ones keep their mode. */
export function makeDirectory(path: string, mode = 0o700): void {
  if (isDirectory(path)) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectory(parent, mode);
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    // Another process may have created it meanwhile.
    if (!isDirectory(path)) throw error;
  }
  syncPath(parent);
}

const isDirectory = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** Syncs a file's content, or the names in a directory. */
export function syncPath(path: string): void {
  try {
    const descriptor = openSync(path, syncFlags);
    try {
      fsyncSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  } catch (error) {
    if (!isUnsyncable(path, error)) throw error;
  }
}

/** Windows and some network and FUSE file systems cannot sync a directory. PostgreSQL and SQLite ignore that too. */
function isUnsyncable(path: string, error: unknown): boolean {
  return ["EISDIR", "EPERM", "EACCES", "EBADF", "EINVAL", "ENOTSUP"].includes(codeOf(error)) && isDirectory(path);
}

/** {@link syncPath} for many paths at once, without blocking the event loop. */
export async function syncAll(paths: readonly string[]): Promise<void> {
  const sync = async (path: string): Promise<void> => {
    try {
      const file = await open(path, syncFlags);
      try {
        await file.sync();
      } finally {
        await file.close();
      }
    } catch (error) {
      if (!isUnsyncable(path, error)) throw error;
    }
  };
  for (let at = 0; at < paths.length; at += openFilesMax) await Promise.all(paths.slice(at, at + openFilesMax).map(sync));
}

/** Syncs everything in a tree. On Linux, that includes files that this user cannot read. */
export async function syncTree(root: string): Promise<void> {
  if (!isDirectory(root)) return syncAll([root]);
  if (process.platform !== "linux") return syncAll(await listTree(root, Number.POSITIVE_INFINITY));
  try {
    await syncAll(await listTree(root, singleSyncsMax));
  } catch (error) {
    // ENOENT: a name that is not UTF-8.
    if (!(error instanceof RangeError) && !["EACCES", "ENOENT", "ENAMETOOLONG"].includes(codeOf(error))) throw error;
    await promisify(execFile)("sync", ["-f", dirname(resolve(root))], { env: { PATH: `${process.env["PATH"]}:/usr/bin:/bin` } });
  }
}

/** Links and special files have no content: syncing their directory stores them. Throws RangeError above `countMax`. */
async function listTree(root: string, countMax: number): Promise<string[]> {
  const [directories, files]: [string[], string[]] = [[root], []];
  for (const directory of directories) {
    for (const entry of await readdir(directory, { withFileTypes: true }))
      if (entry.isDirectory() || entry.isFile()) (entry.isFile() ? files : directories).push(`${directory}/${entry.name}`);
    if (directories.length + files.length > countMax) throw new RangeError(`${root} has more than ${countMax} entries`);
  }
  return [...files, ...directories];
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? "";

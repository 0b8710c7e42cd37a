// Writes a set of files so that readers see either all of the old or all of the new ones.
//
// A1. User-visible names are symlinks to ..data/<name>; ..data is a symlink to one timestamped directory.
// A2. The switch is one rename of ..data; a crash before it leaves the old set, after it the new one, and the next
//     write removes what is left over.
// A3. Nothing is written when the content is what is there already.
// Source: pkg/volume/util/atomic_writer.go.
// A dozen small calls for each file, mostly into memory: waking a thread for each would cost three times as much.

import { randomInt } from "node:crypto";
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { removeFile, removeTree } from "@lenj/component-base";
import type { Payload, PayloadFile } from "../../core/payload.js";

/** The link that names the directory whose content is shown. */
const dataLink = "..data";

export interface Ownership {
  /** Group of every file, with group read access; undefined: root. */
  readonly gid?: number | undefined;
}

/** The name of the directory whose content is shown; undefined before the first write. */
export function shownIn(directory: string): string | undefined {
  const link = join(directory, dataLink);
  return lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(link) : undefined;
}

/** True when something was written. */
export function writeAtomically(directory: string, payload: Payload, owner: Ownership = {}): boolean {
  const before = shownIn(directory);
  if (before !== undefined && isSame(join(directory, before), payload)) return false;
  const fresh = join(directory, `..${stamp()}.${randomInt(2 ** 32)}`);
  mkdirSync(fresh);
  for (const [path, file] of payload) {
    const target = join(fresh, path);
    if (path.includes("/")) mkdirSync(dirname(target), { recursive: true, mode: 0o755 });
    writeFileSync(target, file.content, { mode: file.mode });
    setAccess(target, file, owner);
  }
  setDirectoryAccess(fresh, owner);
  const staged = join(directory, "..data_tmp");
  removeFile(staged);
  symlinkSync(fresh.slice(directory.length + 1), staged);
  renameSync(staged, join(directory, dataLink));
  updateVisibleLinks(directory, payload);
  removeOthers(directory, fresh.slice(directory.length + 1));
  for (const name of ["", ...readdirSync(directory)]) setGroup(join(directory, name), owner);
  return true;
}

function setDirectoryAccess(path: string, owner: Ownership): void {
  chmodSync(path, 0o755);
  setGroup(path, owner);
  for (const entry of readdirSync(path, { withFileTypes: true }))
    if (entry.isDirectory()) setDirectoryAccess(join(path, entry.name), owner);
}

/** Of a directory or link. A directory passes its group on. */
function setGroup(path: string, { gid }: Ownership): void {
  if (gid === undefined) return;
  lchownSync(path, -1, gid);
  const status = lstatSync(path);
  if (status.isDirectory()) chmodSync(path, status.mode | 0o2000);
}

function setAccess(path: string, { mode, uid }: PayloadFile, owner: Ownership): void {
  // writeFile's mode is subject to the umask.
  chmodSync(path, effectiveMode(mode, owner));
  if (owner.gid !== undefined || uid !== undefined) chownSync(path, uid ?? 0, owner.gid ?? 0);
}

// With an fsGroup owner and group may read everything. Source: pkg/volume/volume_linux.go, roMask.
function effectiveMode(mode: number, owner: Ownership): number {
  return owner.gid === undefined ? mode : mode | 0o440;
}

function isSame(directory: string, payload: Payload): boolean {
  if (!existsSync(directory) || filesBelow(directory).length !== payload.size) return false;
  for (const [path, file] of payload) {
    const target = join(directory, path);
    if (!existsSync(target) || Buffer.compare(readFileSync(target), file.content) !== 0) return false;
  }
  return true;
}

function filesBelow(directory: string, prefix = ""): string[] {
  const entries = readdirSync(join(directory, prefix), { withFileTypes: true });
  return entries.flatMap((entry) => (entry.isDirectory() ? filesBelow(directory, join(prefix, entry.name)) : [join(prefix, entry.name)]));
}

function updateVisibleLinks(directory: string, payload: Payload): void {
  const wanted = new Set([...payload.keys()].map((path) => path.split("/")[0] as string));
  for (const name of wanted) {
    const link = join(directory, name);
    // As upstream, the directory of a sub-path or mount point that was there before its key hides the key for the life of the pod.
    if (lstatSync(link, { throwIfNoEntry: false }) !== undefined) continue;
    symlinkSync(join(dataLink, name), link);
    const uid = payload.get(name)?.uid;
    if (uid !== undefined) lchownSync(link, uid, -1);
  }
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isSymbolicLink() && !entry.name.startsWith("..") && !wanted.has(entry.name)) unlinkSync(join(directory, entry.name));
  }
}

function removeOthers(directory: string, kept: string): void {
  for (const name of readdirSync(directory)) {
    if (/^\.\.\d{4}_/.test(name) && name !== kept) removeTree(join(directory, name));
  }
}

function stamp(): string {
  return new Date().toISOString().slice(0, 19).replace(/[-:T]/g, "_");
}

// Makes changes of names and attributes in the backing directory, and records how to undo each.
import * as fs from "node:fs";
import type { DiskCache } from "../core/disk-cache.js";
import { describeName, type Inode, type Inodes, type Name, pathOf, statName } from "./inodes.js";
import { failure } from "./protocol.js";
import { exchange, makeNode } from "./system-calls.js";

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

const [permissionBits, setIDBits, setGroupID] = [0o7777, 0o6000, 0o2000];

const removePath = (name: Name, inode: Inode): void => (inode.stat().isDirectory() ? fs.rmdirSync : fs.unlinkSync)(pathOf(name));

function setOwnerAndMode(inode: Inode, { uid, gid, mode }: fs.BigIntStats): void {
  fs.chownSync(inode.self, Number(uid), Number(gid));
  if (inode.target === undefined) fs.chmodSync(inode.self, Number(mode) & permissionBits);
}

function moveName(inode: Inode, from: Name, to: Name): void {
  inode.addName(to);
  inode.removeName(from);
}

/** Gives an inode back the name that it lost. Linux cannot link a deleted file, so that is copied. */
function restore(inode: Inode, name: Name): void {
  const [stats, path, other] = [inode.stat(), pathOf(name), inode.names[0]];
  inode.addName(name);
  if (other !== undefined) {
    fs.linkSync(pathOf(other), path);
    return;
  }
  if (stats.isFile()) fs.copyFileSync(inode.self, path, fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE);
  else if (stats.isDirectory()) fs.mkdirSync(path);
  else if (inode.target !== undefined) fs.symlinkSync(inode.target, path);
  else makeNode(path, Number(stats.mode), Number(stats.rdev));
  inode.reopen(name);
  setOwnerAndMode(inode, stats);
  fs.utimesSync(inode.self, stats.atime, stats.mtime);
}

export class Changes {
  constructor(
    private readonly inodes: Inodes,
    private readonly cache: DiskCache,
  ) {}

  /** `make` creates the file. The caller must release the inode. */
  create(name: Name, owner: Owner, mode: number, make: (path: Buffer) => void): Inode {
    make(pathOf(name));
    const stats = statName(name) as fs.BigIntStats;
    const inode = this.inodes.acquire(name, stats);
    const gid = Number(name.parent.stat().mode) & setGroupID ? Number(stats.gid) : owner.gid;
    if (Number(stats.uid) !== owner.uid || Number(stats.gid) !== gid) fs.chownSync(inode.self, owner.uid, gid);
    if (mode & setIDBits && !stats.isDirectory()) fs.chmodSync(inode.self, mode & permissionBits);
    this.#recordName("creation", inode, name);
    return inode;
  }

  link(inode: Inode, name: Name): void {
    if (inode.names[0] === undefined) throw failure("ENOENT");
    fs.linkSync(pathOf(inode.names[0]), pathOf(name));
    inode.addName(name);
    this.#recordName("link", inode, name);
  }

  remove(name: Name): void {
    this.inodes.with(name, (inode) => {
      if (inode === undefined) throw failure("ENOENT");
      removePath(name, inode);
      inode.removeName(name);
      this.cache.record({
        files: [inode, name.parent],
        describe: () => `deletion of ${describeName(name)}`,
        undo: () => restore(inode, name),
      });
    });
  }

  rename(from: Name, to: Name, isExchange: boolean): void {
    this.inodes.with(from, (moved) =>
      this.inodes.with(to, (other) => {
        if (moved === undefined) throw failure("ENOENT");
        const move = (source: Name, destination: Name): void => {
          (isExchange ? exchange : fs.renameSync)(pathOf(source), pathOf(destination));
          moveName(moved, source, destination);
          if (other !== undefined && isExchange) moveName(other, destination, source);
        };
        move(from, to);
        const replaced = isExchange ? undefined : other;
        replaced?.removeName(to);
        this.cache.record({
          files: [moved, from.parent, to.parent, ...(other ? [other] : [])],
          describe: () =>
            isExchange
              ? `exchange of ${describeName(from)} and ${describeName(to)}`
              : `rename of ${describeName(from)} to ${describeName(to)}`,
          undo: () => {
            move(to, from);
            if (replaced !== undefined) restore(replaced, to);
          },
        });
      }),
    );
  }

  /** An ID of -1 stays as it is. */
  setPermissions(inode: Inode, { uid, gid }: Owner, mode: number | undefined): void {
    const before = inode.stat();
    if (uid !== -1 || gid !== -1) fs.chownSync(inode.self, uid, gid);
    if (mode !== undefined) fs.chmodSync(inode.self, mode & permissionBits);
    this.cache.record({
      files: [inode],
      describe: () => `change of the owner or mode of ${inode.path() ?? "a deleted file"}`,
      undo: () => setOwnerAndMode(inode, before),
    });
  }

  #recordName(what: string, inode: Inode, name: Name): void {
    const undo = (): void => {
      removePath(name, inode);
      inode.removeName(name);
    };
    this.cache.record({ files: [inode, name.parent], describe: () => `${what} of ${describeName(name)}`, undo });
  }
}

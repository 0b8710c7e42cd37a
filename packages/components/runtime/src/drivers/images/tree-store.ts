// Unpacked layers and flattened images, each a directory tree under a key. The nodes of one host may share the store.
//
// Owns:  rootfs/<key> (trees), users/<key>/<node> (claims), drafts/ (trees that are being created or removed), blobs/ (downloads).
// S1. A tree appears by rename when it is complete and synced, and never changes. What a killed process left in drafts/ is not used.
// S2. A node claims a key before it looks for the tree. The node that releases the last claim removes the tree.
import { randomBytes } from "node:crypto";
import { existsSync, lstatSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt, hasCode } from "@lenj/base";
import { renameDurably, syncTree } from "@lenj/base/durable";
import { type SharedWork, shareWork } from "./shared-work.js";

const draftAgeMsMax = 3_600_000;
/** What this store creates in its drafts directory. Nothing else is removed from there. */
const draftName = /^[0-9a-f]{64}(\.work|-(trash-)?[0-9a-f]{12})$/;

/** A key is 64 hexadecimal digits. */
export class TreeStore {
  constructor(
    readonly directory: string,
    private readonly userName: string,
  ) {
    for (const name of ["rootfs", "blobs", "drafts", "users"]) mkdirSync(join(directory, name), { recursive: true, mode: 0o711 });
    this.#sweepDrafts();
  }

  pathOf(key: string): string {
    return join(this.directory, "rootfs", key);
  }

  has(key: string): boolean {
    return existsSync(this.pathOf(key));
  }

  /** An unused path for temporary files. */
  draftOf(key: string): string {
    return join(this.directory, "drafts", `${key}-${randomBytes(6).toString("hex")}`);
  }

  /** Claims a tree. Unless it exists or another node is creating it, `fill` creates it at the given path. */
  async provide(key: string, options: Pick<SharedWork, "signal" | "hasProgressed">, fill: (draft: string) => Promise<void>): Promise<void> {
    this.claim(key);
    const work = async (): Promise<void> => {
      const draft = this.draftOf(key);
      try {
        await fill(draft);
        await syncTree(draft);
        this.#publish(draft, key);
      } finally {
        rmSync(draft, { recursive: true, force: true });
      }
    };
    await shareWork(join(this.directory, "drafts", `${key}.work`), { ...options, isDone: () => this.has(key), work });
  }

  /** The keys of all trees and claims, of any node. */
  keys(): string[] {
    const names = ["rootfs", "users"].flatMap((name) => readdirSync(join(this.directory, name)));
    return [...new Set(names)].filter((name) => /^[0-9a-f]{64}$/.test(name));
  }

  /** S2. Idempotent. */
  release(key: string): void {
    const users = this.#usersOf(key);
    const trash = this.draftOf(key);
    rmSync(join(users, this.userName), { force: true });
    try {
      // A node that was killed during a release may have left a tree without this directory.
      if (existsSync(users)) rmdirSync(users);
      renameDurably(this.pathOf(key), trash);
    } catch {
      return; // Another node needs the tree, or there is none.
    }
    // Another node may have claimed and found the tree between those two steps.
    if (existsSync(users)) this.#publish(trash, key);
    rmSync(trash, { recursive: true, force: true });
  }

  /** Bytes and inodes that trees and downloads take. Walks the store; callers cache. */
  usage(): { directory: string; usedBytes: number; usedInodes: number } {
    let usedBytes = 0;
    let usedInodes = 0;
    // Names in images need not be UTF-8, and other nodes may remove files meanwhile.
    const walk = (directory: Buffer): void => {
      for (const name of readdirIfPresent(directory)) {
        const path = Buffer.concat([directory, Buffer.from("/"), name]);
        const info = lstatSync(path, { throwIfNoEntry: false });
        usedInodes += 1;
        if (info?.isDirectory() === true) walk(path);
        else if (info?.isFile() === true) usedBytes += info.blocks * 512;
      }
    };
    walk(Buffer.from(this.directory));
    return { directory: this.directory, usedBytes, usedInodes };
  }

  #publish(draft: string, key: string): void {
    try {
      // A rename would replace an empty tree, which may be mounted.
      if (!this.has(key)) renameDurably(draft, this.pathOf(key));
    } catch (error) {
      // Another node of the host was faster; its tree is the same.
      if (!this.has(key)) throw error;
    }
  }

  /** S2. Idempotent. */
  claim(key: string): void {
    mkdirSync(this.#usersOf(key), { recursive: true });
    try {
      // biome-ignore lint/plugin: a node renews its claims when it starts
      writeFileSync(join(this.#usersOf(key), this.userName), "");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      // Another node has just released the last claim.
      this.claim(key);
    }
  }

  #usersOf(key: string): string {
    return join(this.directory, "users", key);
  }

  /** Old enough that no living pull of any node is at it. */
  #sweepDrafts(): void {
    const directory = join(this.directory, "drafts");
    for (const name of readdirSync(directory).filter((entry) => draftName.test(entry))) {
      const path = join(directory, name);
      const info = lstatSync(path, { throwIfNoEntry: false });
      if (info !== undefined && Date.now() - info.mtimeMs > draftAgeMsMax) rmSync(path, { recursive: true, force: true });
    }
  }
}

function readdirIfPresent(directory: Buffer): Buffer[] {
  return attempt(() => readdirSync(directory, "buffer"), hasCode("ENOENT")) ?? [];
}

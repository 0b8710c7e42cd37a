// Applies image layers to a directory, lowest first. The result is the image's whole file tree, as containerd would mount it.
//
// Y1. Nothing outside the directory is written or removed, whatever links and ".." a layer contains: every parent is resolved inside it.
// Y2. Whiteouts act on what lower layers left, never on the layer they are in.
// Y3. Owners, modes (including setuid), times, hard links, extended attributes and device nodes are kept as far as permissions allow.
// Y4. Paths are byte strings (tar-reader.ts), because Linux file names need not be UTF-8.
// Source: OCI image specification, layer.md; containerd's archive package.
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmdirSync,
  type Stats,
  symlinkSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { type FileFixup, fixupsPerProgram } from "../../core/launch/file-fixups.js";
import { cleanPath } from "../../core/mount-plan.js";
import { resolveInRoot } from "../host/rooted-path.js";
import { readTar, type TarEntry } from "./tar-reader.js";

const whiteoutPrefix = ".wh.";
const opaqueMarker = ".wh..wh..opq";

export interface LayerOptions {
  /** False where only one user ID exists: owners are left alone. */
  readonly setsOwner: boolean;
  /** Performs what Node.js cannot: creates device nodes and sets extended attributes. */
  readonly runFixups: (fixups: readonly FileFixup[]) => Promise<void>;
  readonly signal?: AbortSignal;
}

const raw = (path: string): Buffer => Buffer.from(path, "latin1");
const lstat = (path: string): Stats | undefined => lstatSync(raw(path), { throwIfNoEntry: false });
const namesIn = (directory: string): string[] => readdirSync(raw(directory), "latin1");

export class LayerTree {
  readonly #root: string;
  /** Attributes are set in batches, but always before their paths change meaning. */
  #fixups: FileFixup[] = [];
  readonly #fixupPaths = new Set<string>();
  /** Device nodes that this process was not permitted to create. */
  readonly #skipped = new Set<string>();
  readonly #fromThisLayer = new Set<string>();
  readonly #directoryTimes = new Map<string, number>();
  readonly #parents = new Map<string, string>();

  constructor(
    root: string,
    private readonly options: LayerOptions,
  ) {
    this.#root = Buffer.from(root).toString("latin1");
    this.#makeDirectories(this.#root);
  }

  /** Unpacks one layer, given as an uncompressed tar stream. */
  async apply(archive: AsyncIterable<Buffer>): Promise<void> {
    for await (const entry of readTar(archive)) {
      this.options.signal?.throwIfAborted();
      await this.#applyEntry(entry);
    }
    await this.#flush();
    for (const [path, seconds] of this.#directoryTimes) lutimesSync(raw(path), seconds, seconds);
    for (const state of [this.#directoryTimes, this.#fromThisLayer, this.#parents]) state.clear();
  }

  async #applyEntry(entry: TarEntry): Promise<void> {
    const path = cleanPath(entry.name);
    if (path === "/") return;
    const name = basename(path);
    const parent = this.#parentDirectory(dirname(path));
    if (name === opaqueMarker) {
      for (const child of namesIn(parent)) await this.#removeLower(join(parent, child));
    } else if (name.startsWith(whiteoutPrefix)) {
      const hidden = name.slice(whiteoutPrefix.length);
      if (["", ".", ".."].includes(hidden)) throw new Error(`invalid whiteout name: ${JSON.stringify(entry.name)}`);
      await this.#removeLower(join(parent, hidden));
    } else {
      const target = join(parent, name);
      await this.#create(target, entry);
      this.#fromThisLayer.add(target);
    }
  }

  async #create(target: string, entry: TarEntry): Promise<void> {
    const existing = lstat(target);
    const merges = existing?.isDirectory() === true && entry.type === "directory";
    if (existing !== undefined && !merges) await this.#remove(target, existing);
    let isSymlink = entry.type === "symlink";
    switch (entry.type) {
      case "file":
        await writeFile(target, entry);
        break;
      case "directory":
        if (!merges) mkdirSync(raw(target));
        break;
      case "symlink":
        symlinkSync(raw(entry.linkName), raw(target));
        break;
      case "link": {
        const linked = this.#resolve(cleanPath(entry.linkName), false);
        const info = lstat(linked);
        if (info === undefined && this.#skipped.has(linked)) return;
        if (info === undefined) throw new Error(`hard link ${JSON.stringify(entry.name)}: no such file ${JSON.stringify(entry.linkName)}`);
        // The link's header applies to the same inode, after the first name's attributes.
        await this.#flush();
        linkSync(raw(linked), raw(target));
        isSymlink = info.isSymbolicLink();
        break;
      }
      default:
        this.#fixups.push({ type: "node", path: raw(target), kind: entry.type, major: entry.major, minor: entry.minor });
        await this.#flush();
        if (lstat(target) === undefined) return void this.#skipped.add(target);
    }
    if (isSymlink) this.#parents.clear();
    await this.#setMetadata(target, entry, isSymlink);
  }

  async #setMetadata(target: string, entry: TarEntry, isSymlink: boolean): Promise<void> {
    const path = raw(target);
    if (this.options.setsOwner) setOwner(path, entry);
    // After the owner, because chown clears setuid.
    if (!isSymlink) chmodSync(path, entry.mode);
    const seconds = Math.max(entry.mtimeSeconds, 0);
    if (entry.type === "directory") this.#directoryTimes.set(target, seconds);
    else lutimesSync(path, seconds, seconds);
    for (const [name, value] of entry.attributes) {
      // overlayfs would obey trusted.overlay.*, or user.overlay.* when rootless. containerd ignores all of trusted.*.
      if (name.startsWith("trusted.") || name.startsWith("user.overlay.")) continue;
      this.#fixups.push({ type: "attribute", path, name: raw(name), value });
      this.#fixupPaths.add(target);
      if (this.#fixups.length >= fixupsPerProgram) await this.#flush();
    }
  }

  async #flush(): Promise<void> {
    const fixups = this.#fixups;
    if (fixups.length === 0) return;
    this.#fixups = [];
    this.#fixupPaths.clear();
    await this.options.runFixups(fixups);
  }

  #resolve(path: string, followLast: boolean): string {
    return resolveInRoot(this.#root, path, { followLast, encoding: "latin1" });
  }

  /** The host path of a directory of the tree, created if it is missing. */
  #parentDirectory(path: string): string {
    const known = this.#parents.get(path);
    if (known !== undefined) return known;
    const resolved = this.#resolve(path, true);
    this.#makeDirectories(resolved);
    for (let above = resolved; above.length > this.#root.length; above = dirname(above)) this.#fromThisLayer.add(above);
    this.#parents.set(path, resolved);
    return resolved;
  }

  #makeDirectories(path: string): void {
    const existing = lstat(path);
    if (existing?.isDirectory() === true) return;
    if (existing !== undefined) throw new Error(`${path.slice(this.#root.length)} is not a directory`);
    if (lstat(dirname(path)) === undefined) this.#makeDirectories(dirname(path));
    mkdirSync(raw(path));
    // Independent of the umask.
    chmodSync(raw(path), 0o755);
  }

  /** Y2. */
  async #removeLower(path: string): Promise<void> {
    const existing = lstat(path);
    if (existing === undefined) return;
    if (!this.#fromThisLayer.has(path)) await this.#remove(path, existing);
    else if (existing.isDirectory()) for (const child of namesIn(path)) await this.#removeLower(join(path, child));
  }

  async #remove(path: string, existing: Stats): Promise<void> {
    if (existing.isDirectory() || this.#fixupPaths.has(path)) await this.#flush();
    if (existing.isDirectory() || existing.isSymbolicLink()) this.#parents.clear();
    if (!existing.isDirectory()) return unlinkSync(raw(path));
    for (const child of namesIn(path)) await this.#remove(join(path, child), lstatSync(raw(join(path, child))));
    rmdirSync(raw(path));
    this.#directoryTimes.delete(path);
  }
}

function setOwner(path: Buffer, { uid, gid }: TarEntry): void {
  try {
    lchownSync(path, uid, gid);
  } catch (error) {
    // An ID beyond a rootless node's range: the file stays root's.
    if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
  }
}

async function writeFile(target: string, { content, size }: TarEntry): Promise<void> {
  const descriptor = openSync(raw(target), "wx", 0o600);
  try {
    let end = 0;
    for await (const { position, bytes } of content) {
      for (let at = 0; at < bytes.length; ) at += writeSync(descriptor, bytes, at, bytes.length - at, position + at);
      end = position + bytes.length;
    }
    if (end < size) ftruncateSync(descriptor, size);
  } finally {
    closeSync(descriptor);
  }
}

// Applies image layers to a directory: either one layer, for an overlay on the layers below it, or all of them, lowest first.
//
// Y1. Nothing outside the directory is written or removed, whatever links and ".." a layer contains: every parent is resolved inside it.
// Y2. Whiteouts act on what lower layers left, never on the layer they are in.
// Y3. Owners, modes (including setuid), times, hard links, extended attributes and device nodes are kept as far as permissions allow.
// Y4. Paths are byte strings (tar-reader.ts), because Linux file names need not be UTF-8.
// Y5. Both ways give the same file tree. Lower layers are only read.
// Y6. An opaque directory becomes a whiteout for each lower entry, so layers need no overlayfs attributes, which differ when rootless.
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
  readlinkSync,
  rmdirSync,
  type Stats,
  symlinkSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt, hasCode } from "@lenj/base";
import { type FileFixup, fixupsPerProgram } from "../../core/launch/file-fixups.js";
import { cleanPath } from "../../core/mount-plan.js";
import { resolveLinks } from "../host/rooted-path.js";
import { LayerStack, type StackedFile } from "./layer-stack.js";
import { readTar, type TarEntry } from "./tar-reader.js";

const whiteoutPrefix = ".wh.";
const opaqueMarker = ".wh..wh..opq";

export interface LayerOptions {
  /** False where only one user ID exists: owners are left alone. */
  readonly setsOwner: boolean;
  /** Performs what Node.js cannot: creates device nodes and sets extended attributes. */
  readonly runFixups: (fixups: readonly FileFixup[]) => Promise<void>;
  readonly signal?: AbortSignal;
  /** The unpacked layers below this one, lowest first. Undefined: all layers are flattened into the directory. */
  readonly lowers?: readonly string[] | undefined;
}

/** The layer cannot be part of an overlay. Its image must be flattened. */
export class UnstackableError extends Error {
  override readonly name = "UnstackableError";
}

export const whiteoutAt = (path: Uint8Array): FileFixup => ({ type: "node", path, kind: "character", major: 0, minor: 0 });

const raw = (path: string): Buffer => Buffer.from(path, "latin1");
const lstat = (path: string): Stats | undefined => lstatSync(raw(path), { throwIfNoEntry: false });
const namesIn = (directory: string): string[] => readdirSync(raw(directory), "latin1");

export class LayerTree {
  readonly #root: string;
  readonly #lowers: LayerStack;
  /** Paths at and below which nothing of the lower layers may show. They get their whiteouts when the layer is complete. */
  readonly #hidden = new Set<string>();
  /** Attributes are set in batches, but always before their paths change meaning. */
  #fixups: FileFixup[] = [];
  readonly #fixupPaths = new Set<string>();
  /** Device nodes that this process was not permitted to create. */
  readonly #skipped = new Set<string>();
  readonly #fromThisLayer = new Set<string>();
  readonly #directoryTimes = new Map<string, number>();
  readonly #parents = new Map<string, string>();
  /** Links of the lower layers on which `#parents` depends. */
  readonly #resolvedThrough = new Set<string>();

  constructor(
    root: string,
    private readonly options: LayerOptions,
  ) {
    this.#root = Buffer.from(root).toString("latin1");
    this.#lowers = new LayerStack(options.lowers ?? [], "latin1");
    mkdirSync(root, { recursive: true });
    chmodSync(root, 0o755);
  }

  /** Unpacks one layer, given as an uncompressed tar stream. */
  async apply(archive: AsyncIterable<Buffer>): Promise<void> {
    for await (const entry of readTar(archive)) {
      this.options.signal?.throwIfAborted();
      await this.#applyEntry(entry);
    }
    await this.#flush();
    await this.#createWhiteouts();
    for (const [path, seconds] of this.#directoryTimes) lutimesSync(raw(path), seconds, seconds);
    for (const state of [this.#directoryTimes, this.#fromThisLayer, this.#parents, this.#hidden]) state.clear();
  }

  async #applyEntry(entry: TarEntry): Promise<void> {
    const path = cleanPath(entry.name);
    if (path === "/") return;
    const name = basename(path);
    const parent = this.#parentDirectory(dirname(path));
    if (name === opaqueMarker) {
      for (const child of [...namesIn(parent), ...this.#lowers.namesIn(this.#inside(parent))]) await this.#removeLower(join(parent, child));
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
    // Entries may have been resolved through a lower link that this one covers.
    if (existing === undefined && this.#resolvedThrough.delete(target)) this.#parents.clear();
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
        const linkName = cleanPath(entry.linkName);
        const linked = join(this.#resolve(dirname(linkName)), basename(linkName));
        const info = lstat(linked);
        if (info === undefined && this.#skipped.has(linked)) return this.#skip(target);
        if (info === undefined && this.options.lowers !== undefined) throw new UnstackableError("a hard link leads out of its layer");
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
        if (lstat(target) === undefined) return this.#skip(target);
    }
    if (isSymlink) this.#parents.clear();
    await this.#setMetadata(target, entry, isSymlink);
  }

  #skip(target: string): void {
    this.#skipped.add(target);
    this.#hidden.add(target);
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
      // Node.js cannot read attributes, so a higher layer could not repeat them on its copy of the directory.
      if (entry.type === "directory" && this.options.lowers !== undefined)
        throw new UnstackableError("a directory has extended attributes");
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

  /** The host path that a path of the image leads to. */
  #resolve(path: string): string {
    const resolved = resolveLinks(path, (part) => this.#readLink(this.#root + part));
    return resolved === "/" ? this.#root : this.#root + resolved;
  }

  #readLink(path: string): string | undefined {
    const own = lstat(path);
    if (own !== undefined) return own.isSymbolicLink() ? readlinkSync(raw(path), "latin1") : undefined;
    const lower = this.#lower(path);
    if (lower?.stats.isSymbolicLink() !== true) return undefined;
    this.#resolvedThrough.add(path);
    return readlinkSync(lower.hostPath, "latin1");
  }

  /** The host path of a directory of the tree, created if it is missing. */
  #parentDirectory(path: string): string {
    const known = this.#parents.get(path);
    if (known !== undefined) return known;
    const resolved = this.#resolve(path);
    this.#makeDirectories(resolved);
    for (let above = resolved; above.length > this.#root.length; above = dirname(above)) this.#fromThisLayer.add(above);
    this.#parents.set(path, resolved);
    return resolved;
  }

  #makeDirectories(path: string): void {
    const existing = lstat(path);
    if (existing?.isDirectory() === true) return;
    const lower = this.#lower(path)?.stats;
    if ((existing ?? lower)?.isDirectory() === false) throw new Error(`${this.#inside(path)} is not a directory`);
    this.#makeDirectories(dirname(path));
    mkdirSync(raw(path));
    // An overlay shows the metadata of a directory's highest copy.
    if (lower !== undefined && this.options.setsOwner) setOwner(raw(path), lower);
    chmodSync(raw(path), (lower?.mode ?? 0o755) & 0o7777);
  }

  /** Y2. */
  async #removeLower(path: string): Promise<void> {
    this.#hidden.add(path);
    this.#parents.clear();
    const existing = lstat(path);
    if (existing === undefined) return;
    if (!this.#fromThisLayer.has(path)) await this.#remove(path, existing);
    else if (existing.isDirectory()) for (const child of namesIn(path)) await this.#removeLower(join(path, child));
  }

  async #remove(path: string, existing: Stats): Promise<void> {
    this.#hidden.add(path);
    if (existing.isDirectory() || this.#fixupPaths.has(path)) await this.#flush();
    if (existing.isDirectory() || existing.isSymbolicLink()) this.#parents.clear();
    if (!existing.isDirectory()) return unlinkSync(raw(path));
    for (const child of namesIn(path)) await this.#remove(join(path, child), lstatSync(raw(join(path, child))));
    rmdirSync(raw(path));
    this.#directoryTimes.delete(path);
  }

  async #createWhiteouts(): Promise<void> {
    // Y1: the parent of such a path was never removed, so it is still a directory of this tree.
    const paths = [...this.#hidden].filter((path) => !this.#isHidden(dirname(path))).flatMap((path) => this.#whiteoutsFor(path));
    for (let at = 0; at < paths.length; at += fixupsPerProgram)
      await this.options.runFixups(paths.slice(at, at + fixupsPerProgram).map((path) => whiteoutAt(raw(path))));
    if (paths.some((path) => lstat(path) === undefined)) throw new UnstackableError("a whiteout cannot be created");
  }

  /** Y6. */
  #whiteoutsFor(path: string): string[] {
    if (this.#lowers.find(this.#inside(path)) === undefined) return [];
    const own = lstat(path);
    if (own === undefined) return [path];
    return own.isDirectory() ? this.#lowers.namesIn(this.#inside(path)).flatMap((name) => this.#whiteoutsFor(join(path, name))) : [];
  }

  #isHidden(path: string): boolean {
    return path.length > this.#root.length && (this.#hidden.has(path) || this.#isHidden(dirname(path)));
  }

  /** What the lower layers show at a host path of this tree. */
  #lower(path: string): StackedFile | undefined {
    return this.#isHidden(path) ? undefined : this.#lowers.find(this.#inside(path));
  }

  #inside(path: string): string {
    return path.slice(this.#root.length) || "/";
  }
}

function setOwner(path: Buffer, { uid, gid }: TarEntry | Stats): void {
  // An ID beyond a rootless node's range: the file stays root's.
  attempt(() => lchownSync(path, uid, gid), hasCode("EINVAL"));
}

async function writeFile(target: string, { content, size }: TarEntry): Promise<void> {
  const descriptor = openSync(raw(target), "wx", 0o600);
  try {
    let end = 0;
    for await (const { position, bytes } of content) {
      for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at, bytes.length - at, position + at);
      end = position + bytes.length;
    }
    if (end < size) ftruncateSync(descriptor, size);
  } finally {
    closeSync(descriptor);
  }
}

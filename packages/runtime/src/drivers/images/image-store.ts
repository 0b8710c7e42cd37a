// Images of a node: names, and one directory a image with all layers flattened into it.
//
// Owns:  <images>/rootfs/<id> (complete trees only), <images>/blobs (downloads), <images>/users (who needs a tree), the node's index file.
// I1. A tree appears by rename when it is complete and every digest was right; what a killed pull left is not used.
// I2. Downloads resume: a blob's part file is continued, and counts only when its digest is right.
// I3. A tree that containers stand on stays, without name, until the last of them is removed.
// I4. The tree store may be shared by nodes of one host: `users` names each node that needs a tree, and one of them makes it.
import { randomBytes } from "node:crypto";
import {
  createReadStream,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { KeyedLock, type Logger } from "@lenj/base";
import { RuntimeError } from "../../core/errors.js";
import type { Descriptor } from "../../core/image-manifest.js";
import { formatImageReference, formatRepository, type ImageReference, isImageID, parseImageReference } from "../../core/image-reference.js";
import { assembleFixups } from "../../core/launch/file-fixups.js";
import type { ImageConfig, NodePrivileges } from "../../core/process-plan.js";
import type { Launcher } from "../launcher/launcher.js";
import { LayerTree } from "./layer-apply.js";
import { applyLayer } from "./layer-stream.js";
import { RegistryClient, type RegistryCredentials, type RegistrySettings, resolveRemoteImage } from "./registry-client.js";
import { shareWork } from "./shared-work.js";

export interface StoredImage {
  /** "sha256:…": digest of the image's configuration */
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  /** Compressed size of configuration and layers, as the manifest says. */
  readonly sizeBytes: number;
  readonly config: ImageConfig;
  /** Directory of its tree. */
  readonly rootfs: string;
}

interface IndexEntry {
  id: string;
  repoTags: string[];
  repoDigests: string[];
  sizeBytes: number;
  config: ImageConfig;
}

export interface ImageStoreOptions extends RegistrySettings {
  /** Directory of the node's index. */
  readonly indexDirectory: string;
  /** Directory of trees and downloads; may be shared by several nodes of a host. */
  readonly storeDirectory: string;
  /** Name of this node among the store's users. */
  readonly userName: string;
  readonly privileges: NodePrivileges;
  readonly launcher: Launcher;
  readonly logger: Logger;
}

const draftAgeMsMax = 3_600_000;
/** What this store creates in its drafts directory. Nothing else is removed from there. */
const draftName = /^[0-9a-f]{64}(\.work|-(trash-)?[0-9a-f]{12})$/;

export class ImageStore {
  readonly #images = new Map<string, IndexEntry>();
  readonly #locks = new KeyedLock();
  /** Set by the runtime: whether any container stands on this image. */
  isInUse: (imageID: string) => boolean = () => false;

  constructor(private readonly options: ImageStoreOptions) {
    for (const directory of [
      options.indexDirectory,
      ...["rootfs", "blobs", "drafts", "users"].map((name) => join(options.storeDirectory, name)),
    ])
      mkdirSync(directory, { recursive: true, mode: 0o711 });
    this.#sweepDrafts();
    this.#load();
  }

  /** The image with this ID or name; undefined when the node does not have it. Throws RuntimeError for a malformed name. */
  find(text: string): StoredImage | undefined {
    if (text === "") return undefined;
    const entry = this.#lookup(text);
    return entry === undefined ? undefined : this.#present(entry);
  }

  list(): StoredImage[] {
    return [...this.#images.values()]
      .filter((entry) => entry.repoTags.length + entry.repoDigests.length > 0)
      .map((entry) => this.#present(entry));
  }

  /** Makes the image present and named. Throws RuntimeError: NOT_FOUND, INVALID_ARGUMENT, UNKNOWN; the signal's reason when aborted. */
  async pull(text: string, credentials: RegistryCredentials | undefined, signal: AbortSignal): Promise<string> {
    const reference = parse(text);
    const name = formatImageReference(reference);
    return this.#locks.run(name, async () => {
      try {
        return await this.#pull(reference, credentials, signal);
      } catch (error) {
        signal.throwIfAborted();
        const prefix = `failed to pull and unpack image "${name}"`;
        const code = error instanceof RuntimeError ? error.code : "UNKNOWN";
        throw new RuntimeError(
          code,
          `${prefix}: ${code === "NOT_FOUND" ? `failed to resolve reference "${name}": ` : ""}${(error as Error).message}`,
          { cause: error },
        );
      }
    });
  }

  async #pull(reference: ImageReference, credentials: RegistryCredentials | undefined, signal: AbortSignal): Promise<string> {
    const client = RegistryClient.open(reference, credentials, this.options);
    try {
      return await this.#pullWith(client, reference, signal);
    } finally {
      await client.close();
    }
  }

  async #pullWith(client: RegistryClient, reference: ImageReference, signal: AbortSignal): Promise<string> {
    const top = await client.manifest(reference.digest ?? reference.tag ?? "latest", signal);
    const { config: configDescriptor, layers } = await resolveRemoteImage(
      top.body.toString("utf8"),
      this.options.privileges.architecture,
      async (entry) => (await client.manifest(entry.digest, signal)).body.toString("utf8"),
    );
    const { digest: id } = configDescriptor;
    const configText = (await buffer(client.stream(configDescriptor, signal))).toString("utf8");
    const config = JSON.parse(configText) as { config?: ImageConfig; rootfs?: { diff_ids?: string[] } };
    await this.#locks.run(id, () => this.#ensureTree(client, id, { layers, diffIDs: config.rootfs?.diff_ids ?? [], signal }));
    const known = this.#images.get(id);
    const entry: IndexEntry = {
      id,
      config: config.config ?? {},
      sizeBytes: layers.reduce((total, layer) => total + layer.size, configDescriptor.size),
      repoTags: known?.repoTags ?? [],
      repoDigests: known?.repoDigests ?? [],
    };
    this.#name(entry, reference, top.digest);
    return id;
  }

  /** I1, I4 */
  async #ensureTree(
    client: RegistryClient,
    id: string,
    source: { layers: readonly Descriptor[]; diffIDs: readonly string[]; signal: AbortSignal },
  ): Promise<void> {
    this.#addUser(id);
    const { layers, diffIDs, signal } = source;
    if (diffIDs.length !== layers.length)
      throw new RuntimeError("UNKNOWN", `image config names ${diffIDs.length} layers, its manifest ${layers.length}`);
    await shareWork(join(this.options.storeDirectory, "drafts", `${hexOf(id)}.work`), {
      isDone: () => existsSync(this.#treeOf(id)),
      signal,
      work: () => this.#makeTree(client, id, source),
    });
  }

  async #makeTree(
    client: RegistryClient,
    id: string,
    { layers, diffIDs, signal }: { layers: readonly Descriptor[]; diffIDs: readonly string[]; signal: AbortSignal },
  ): Promise<void> {
    const { privileges, launcher, storeDirectory } = this.options;
    const draft = join(storeDirectory, "drafts", `${hexOf(id)}-${randomBytes(6).toString("hex")}`);
    try {
      const tree = new LayerTree(draft, {
        setsOwner: privileges.manyIDs && process.geteuid?.() === 0,
        runFixups: (fixups) => launcher.runToEnd(assembleFixups(privileges.architecture, fixups)),
        signal,
      });
      for (const [position, layer] of layers.entries()) {
        // Layers from a mirror are unpacked as they arrive. Others are kept until the tree is complete (I2).
        const file = this.#blobFile(id, layer.digest);
        if (!client.isNear) await client.download(layer, file, signal);
        const source = client.isNear ? client.stream(layer, signal) : createReadStream(file, { highWaterMark: 256 * 1024 });
        await applyLayer(tree, source, diffIDs[position] as string);
      }
      try {
        renameSync(draft, this.#treeOf(id));
      } catch (error) {
        // Another node of the host was faster; its tree is the same.
        if (!existsSync(this.#treeOf(id))) throw error;
      }
      for (const layer of layers) rmSync(this.#blobFile(id, layer.digest), { force: true });
    } finally {
      rmSync(draft, { recursive: true, force: true });
    }
  }

  /** Removes names, or with an ID the image. The tree goes when no container stands on it. Idempotent. */
  remove(text: string): void {
    const entry = this.#lookup(text);
    if (entry === undefined) return;
    // Upstream removes the image that the name leads to, with all its names.
    this.#images.set(entry.id, { ...entry, repoTags: [], repoDigests: [] });
    this.#save();
    this.collect();
  }

  /** Lets go of trees without name and without container (I3). */
  collect(): void {
    for (const entry of [...this.#images.values()]) {
      if (entry.repoTags.length + entry.repoDigests.length > 0 || this.isInUse(entry.id)) continue;
      this.#images.delete(entry.id);
      this.#save();
      this.#dropTree(entry.id);
    }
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
    walk(Buffer.from(this.options.storeDirectory));
    return { directory: this.options.storeDirectory, usedBytes, usedInodes };
  }

  #dropTree(id: string): void {
    const tree = this.#treeOf(id);
    const trash = join(this.options.storeDirectory, "drafts", `${hexOf(id)}-trash-${randomBytes(6).toString("hex")}`);
    rmSync(join(this.#usersOf(id), this.options.userName), { force: true });
    try {
      rmdirSync(this.#usersOf(id));
    } catch {
      return; // Another node needs it.
    }
    if (!existsSync(tree)) return;
    renameSync(tree, trash);
    rmSync(trash, { recursive: true, force: true });
  }

  #lookup(text: string): IndexEntry | undefined {
    if (isImageID(text)) return this.#images.get(text.startsWith("sha256:") ? text : `sha256:${text}`);
    return this.#findByName(text) ?? this.#findByShortID(text);
  }

  /** By the beginning of an ID, as tables print it, when it is that of one image only. */
  #findByShortID(text: string): IndexEntry | undefined {
    if (!/^(sha256:)?[0-9a-f]+$/.test(text)) return undefined;
    const prefix = text.startsWith("sha256:") ? text : `sha256:${text}`;
    const found = [...this.#images.values()].filter(({ id }) => id.startsWith(prefix));
    return found.length === 1 ? found[0] : undefined;
  }

  #findByName(text: string): IndexEntry | undefined {
    const reference = parse(text);
    if (reference.digest !== undefined) {
      const repoDigest = `${formatRepository(reference)}@${reference.digest}`;
      return [...this.#images.values()].find((entry) => entry.repoDigests.includes(repoDigest));
    }
    const name = formatImageReference(reference);
    return [...this.#images.values()].find((entry) => entry.repoTags.includes(name));
  }

  #name(entry: IndexEntry, reference: ImageReference, manifestDigest: string): void {
    const tag = reference.tag === undefined || reference.digest !== undefined ? undefined : formatImageReference(reference);
    const repoDigest = `${formatRepository(reference)}@${manifestDigest}`;
    // A tag leads to one image: the one that had it loses it.
    for (const other of this.#images.values()) if (tag !== undefined) other.repoTags = other.repoTags.filter((name) => name !== tag);
    const repoTags = tag === undefined ? entry.repoTags : [...entry.repoTags.filter((name) => name !== tag), tag];
    this.#images.set(entry.id, { ...entry, repoTags, repoDigests: [...new Set([...entry.repoDigests, repoDigest])] });
    this.#save();
  }

  #present(entry: IndexEntry): StoredImage {
    return { ...entry, rootfs: this.#treeOf(entry.id) };
  }

  #addUser(id: string): void {
    mkdirSync(this.#usersOf(id), { recursive: true });
    writeFileSync(join(this.#usersOf(id), this.options.userName), "");
  }

  #treeOf(id: string): string {
    return join(this.options.storeDirectory, "rootfs", hexOf(id));
  }

  #usersOf(id: string): string {
    return join(this.options.storeDirectory, "users", hexOf(id));
  }

  /** Of one image: two with a common layer may be pulled at once. */
  #blobFile(imageID: string, digest: string): string {
    return join(this.options.storeDirectory, "blobs", `${hexOf(digest)}-${hexOf(imageID)}`);
  }

  #load(): void {
    const file = join(this.options.indexDirectory, "images.json");
    if (!existsSync(file)) return;
    for (const entry of JSON.parse(readFileSync(file, "utf8")) as IndexEntry[]) {
      if (existsSync(this.#treeOf(entry.id))) this.#images.set(entry.id, entry);
      else
        this.options.logger.warn("Removed an image from the index because its files are missing", { image: entry.repoTags[0] ?? entry.id });
    }
  }

  #save(): void {
    const file = join(this.options.indexDirectory, "images.json");
    writeFileSync(`${file}.draft`, JSON.stringify([...this.#images.values()]), { mode: 0o600 });
    renameSync(`${file}.draft`, file);
  }

  /** Old enough that no living pull of any node is at it. */
  #sweepDrafts(): void {
    const directory = join(this.options.storeDirectory, "drafts");
    for (const name of readdirSync(directory).filter((entry) => draftName.test(entry))) {
      const path = join(directory, name);
      const info = lstatSync(path, { throwIfNoEntry: false });
      if (info !== undefined && Date.now() - info.mtimeMs > draftAgeMsMax) rmSync(path, { recursive: true, force: true });
    }
  }
}

function parse(text: string): ImageReference {
  try {
    return parseImageReference(text);
  } catch (error) {
    throw new RuntimeError("INVALID_ARGUMENT", (error as Error).message, { cause: error });
  }
}

function readdirIfPresent(directory: Buffer): Buffer[] {
  try {
    return readdirSync(directory, "buffer");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function hexOf(digest: string): string {
  return digest.slice("sha256:".length);
}

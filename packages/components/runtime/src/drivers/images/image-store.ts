// Images of a node: their names, and the trees that they consist of (tree-store.ts).
//
// Owns:  the node's index file, and its claims on trees.
// I1. An image enters the index when all of its trees are complete and every digest was right.
// I2. Every pull requests the manifest with its own credentials, even if another node has unpacked all layers.
// I3. An image that containers use stays, without a name, until the last of them is removed.
// I4. The complete layers of a failed or killed pull stay for the next attempt, until the node removes any image.
import { mkdirSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { KeyedLock, type Logger } from "@lenj/base";
import { isDamaged, writeDurably } from "@lenj/base/durable";
import { RuntimeError } from "../../core/errors.js";
import { formatImageReference, formatRepository, type ImageReference, isImageID, parseImageReference } from "../../core/image-reference.js";
import type { ImageConfig, NodePrivileges } from "../../core/process-plan.js";
import type { Launcher } from "../launcher/launcher.js";
import { imageIndexOf } from "./image-holds.js";
import { readImageIndex } from "./image-index.js";
import { hexOf, type ImagePull, ImageUnpacker, layerKeysOf } from "./image-unpacker.js";
import { RegistryClient, type RegistryCredentials, type RegistrySettings, resolveRemoteImage } from "./registry-client.js";
import { TreeStore } from "./tree-store.js";

export interface StoredImage {
  /** "sha256:…": digest of the image's configuration */
  readonly id: string;
  readonly repoTags: readonly string[];
  readonly repoDigests: readonly string[];
  /** Compressed size of configuration and layers, as the manifest says. */
  readonly sizeBytes: number;
  readonly config: ImageConfig;
  /** The directories whose overlay is its file tree, lowest first. There is at least one, and all have the same parent. */
  readonly layers: readonly string[];
}

interface IndexEntry {
  id: string;
  repoTags: string[];
  repoDigests: string[];
  sizeBytes: number;
  config: ImageConfig;
  /** Keys in the tree store, lowest first. */
  trees: readonly string[];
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

export class ImageStore {
  readonly #images = new Map<string, IndexEntry>();
  readonly #locks = new KeyedLock();
  readonly #trees: TreeStore;
  readonly #unpacker: ImageUnpacker;
  /** The keys that each running pull may need. */
  readonly #pulling = new Set<readonly string[]>();
  /** Set by the runtime: whether any container stands on this image. */
  isInUse: (imageID: string) => boolean = () => false;

  constructor(private readonly options: ImageStoreOptions) {
    mkdirSync(options.indexDirectory, { recursive: true, mode: 0o711 });
    this.#trees = new TreeStore(options.storeDirectory, options.userName);
    this.#unpacker = new ImageUnpacker(this.#trees, options);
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
    const diffIDs = config.rootfs?.diff_ids ?? [];
    if (diffIDs.length !== layers.length)
      throw new RuntimeError("UNKNOWN", `image config names ${diffIDs.length} layers, its manifest ${layers.length}`);
    const pull: ImagePull = { id, client, signal, layers: layers.map((layer, at) => ({ ...layer, diffID: diffIDs[at] as string })) };
    const sizeBytes = layers.reduce((total, layer) => total + layer.size, configDescriptor.size);
    const keys = [hexOf(id), ...layerKeysOf(pull.layers)];
    this.#pulling.add(keys);
    try {
      await this.#locks.run(id, async () => {
        const present = this.#images.get(id)?.trees;
        const trees = present?.every((key) => this.#trees.has(key)) === true ? present : await this.#unpacker.unpack(pull);
        const { repoTags = [], repoDigests = [] } = this.#images.get(id) ?? {};
        this.#name({ id, config: config.config ?? {}, sizeBytes, repoTags, repoDigests, trees }, reference, top.digest);
      });
    } finally {
      this.#pulling.delete(keys);
    }
    // An image that had to be flattened does not need the layers that were unpacked before that was known.
    this.#releaseUnused(keys);
    return id;
  }

  /** Removes names, or with an ID the image. Its files stay while a container uses them. Idempotent. */
  remove(text: string): void {
    const entry = this.#lookup(text);
    if (entry === undefined) return;
    // Upstream removes the image that the name leads to, with all its names.
    this.#images.set(entry.id, { ...entry, repoTags: [], repoDigests: [] });
    this.#save();
    this.collect();
  }

  /** Removes the images that have neither a name nor a container (I3, I4). */
  collect(): void {
    for (const entry of [...this.#images.values()]) {
      if (entry.repoTags.length + entry.repoDigests.length > 0 || this.isInUse(entry.id)) continue;
      this.#images.delete(entry.id);
      this.#save();
      this.#releaseUnused(this.#trees.keys());
    }
  }

  /** Bytes and inodes that trees and downloads take. Walks the store; callers cache. */
  usage(): { directory: string; usedBytes: number; usedInodes: number } {
    return this.#trees.usage();
  }

  #releaseUnused(keys: readonly string[]): void {
    const used = new Set([...this.#pulling, ...[...this.#images.values()].map(({ trees }) => trees)].flat());
    for (const key of keys) if (!used.has(key)) this.#trees.release(key);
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
    return { ...entry, layers: entry.trees.map((key) => this.#trees.pathOf(key)) };
  }

  #load(): void {
    const file = imageIndexOf(this.options.indexDirectory);
    if (isDamaged(file)) {
      this.options.logger.warn("The image index is damaged, so images will be pulled again", { file });
      // Whatever damaged it may have damaged the trees too.
      this.#releaseUnused(this.#trees.keys());
      this.#save();
    }
    for (const entry of readImageIndex<IndexEntry>(file)) {
      // The index may come from a snapshot, and a power cut may have lost claims.
      for (const key of entry.trees) this.#trees.claim(key);
      if (entry.trees.every((key) => this.#trees.has(key))) this.#images.set(entry.id, entry);
      else
        this.options.logger.warn("Removed an image from the index because its files are missing", { image: entry.repoTags[0] ?? entry.id });
    }
  }

  #save(): void {
    writeDurably(imageIndexOf(this.options.indexDirectory), JSON.stringify([...this.#images.values()]), { draftSuffix: ".draft" });
  }
}

function parse(text: string): ImageReference {
  try {
    return parseImageReference(text);
  } catch (error) {
    throw new RuntimeError("INVALID_ARGUMENT", (error as Error).message, { cause: error });
  }
}

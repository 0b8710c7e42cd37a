// Images of a lab on disk: content by digest, names in one small file. Served by registry.ts, filled by the builders and by `lenj image load`.
//
// I1. A blob's file name is the SHA-256 of its bytes; it appears under that name only when it is complete and synced.
// I2. A name is set only when all blobs of the image for this platform are present.
// I3. Commands and the helper change the names one at a time.

import { createHash, randomUUID } from "node:crypto";
import {
  closeSync,
  createReadStream,
  createWriteStream,
  existsSync,
  linkSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import type { Readable } from "node:stream";
import { Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
import { attempt, readFilePart, withLock } from "@lenj/base";
import {
  makeDirectory,
  publishFile,
  publishTree,
  readStateFile,
  removeDurably,
  renameDurably,
  syncPath,
  writeDurably,
} from "@lenj/base/durable";
import { type Descriptor, formatImageReference, isSha256, type Manifest, parseImageReference, resolveImage } from "@lenj/runtime/core";
import { keysOf, namesOn, planChanges } from "../node-names.js";
import { removeAbandoned } from "./blob-files.js";

export type { Descriptor, Manifest };

/** What a name points at, and how it got there. */
export interface NamedImage extends Descriptor {
  /**
   * "load" and "pull" are the commands; "cache" is a pull on behalf of a node.
   * Undefined for Lenj's own images and for names stored before origins were recorded, which count as loaded.
   */
  readonly origin?: "load" | "pull" | "cache";
  /** The credentials that the registry accepted for it (logins.ts). Undefined: in a lab, any pod may have it; in the user's cache, none. */
  readonly logins?: readonly string[];
}

/** The registry name of Lenj's own images. No such host exists. */
export const ownRegistry = "lenj.local";

const manifestBytesMax = 8 * 1024 * 1024;

export const mediaTypes = {
  manifest: "application/vnd.oci.image.manifest.v1+json",
  index: "application/vnd.oci.image.index.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layerTar: "application/vnd.oci.image.layer.v1.tar",
} as const;

export class ImageStore {
  /** With `nodes`, names are set for only these, and read as the first sees them. */
  constructor(
    readonly folder: string,
    readonly nodes: readonly string[] = [],
  ) {
    makeDirectory(`${folder}/blobs`, 0o755);
  }

  blobPath(digest: string): string {
    if (!isSha256(digest)) throw new Error(`Cannot read blob ${JSON.stringify(digest)}: must be a sha256 digest`);
    return `${this.folder}/blobs/${digest.slice("sha256:".length)}`;
  }

  hasBlob(digest: string): boolean {
    return existsSync(this.blobPath(digest));
  }

  readBlob(digest: string): Buffer {
    return readFileSync(this.blobPath(digest));
  }

  readHead(digest: string, bytes: number): Buffer {
    return readFilePart(this.blobPath(digest), 0, bytes);
  }

  removeBlob(digest: string): void {
    removeDurably(this.blobPath(digest));
  }

  /** Digests of the manifests from `digest` down to the image for this platform. Undefined unless all of that image is present. */
  manifestsOf(digest: string): string[] | undefined {
    const manifests: string[] = [];
    const read = (next: string): string => {
      if (this.blobSize(next) > manifestBytesMax) throw new Error(`${next} is not a manifest`);
      manifests.push(next);
      return this.readBlob(next).toString("utf8");
    };
    return attempt(() => {
      const { config, layers } = resolveImage(read(digest), process.arch, (entry) => read(entry.digest));
      return [config, ...layers].every((blob) => this.hasBlob(blob.digest)) ? manifests : undefined;
    });
  }

  /** Digests of everything that `images` consist of; by default, all named images. */
  usedDigests(images: readonly Descriptor[] = Object.values(this.#stored())): Set<string> {
    const used = new Set<string>();
    const visit = ({ digest }: Descriptor): void => {
      if (used.has(digest)) return;
      used.add(digest);
      if (!this.hasBlob(digest)) return; // Of another platform.
      const { config, layers = [], manifests = [] } = JSON.parse(this.readBlob(digest).toString("utf8")) as Manifest;
      for (const { digest: part } of [...(config === undefined ? [] : [config]), ...layers]) used.add(part);
      manifests.forEach(visit);
    };
    images.forEach(visit);
    return used;
  }

  streamBlob(digest: string): Readable {
    return createReadStream(this.blobPath(digest), { highWaterMark: 1024 * 1024 });
  }

  blobSize(digest: string): number {
    return statSync(this.blobPath(digest)).size;
  }

  /** Stores what the stream brings. */
  async putStream(stream: Readable, mediaType: string): Promise<Descriptor> {
    const temporary = `${this.folder}/blobs/.${randomUUID()}`;
    const hash = createHash("sha256");
    let size = 0;
    const measure = new Transform({
      transform(chunk: Buffer, _encoding, done) {
        hash.update(chunk);
        size += chunk.length;
        done(null, chunk);
      },
    });
    try {
      // biome-ignore lint/plugin: a draft, which is published below
      await pipeline(stream, measure, createWriteStream(temporary));
      const digest = `sha256:${hash.digest("hex")}`;
      await publishTree(temporary, this.blobPath(digest));
      return { mediaType, digest, size };
    } catch (error) {
      rmSync(temporary, { force: true });
      throw error;
    }
  }

  /** Takes over a blob of another store, as a hard link where that is possible. */
  async adoptBlob(other: ImageStore, digest: string): Promise<void> {
    if (this.hasBlob(digest) || !other.hasBlob(digest)) return;
    try {
      linkSync(other.blobPath(digest), this.blobPath(digest));
    } catch {
      await this.putStream(other.streamBlob(digest), "");
    }
  }

  /** Takes over all blobs that another store has of an image. */
  async adoptImage(other: ImageStore, image: Descriptor): Promise<void> {
    for (const digest of other.usedDigests([image])) await this.adoptBlob(other, digest);
  }

  /** Stores what `produce` writes. It may reuse its buffers. */
  putChunks(produce: (write: (bytes: Buffer) => void) => void, mediaType: string): Descriptor {
    const temporary = `${this.folder}/blobs/.${randomUUID()}`;
    const hash = createHash("sha256");
    // biome-ignore lint/plugin: a draft, which is published below
    const descriptor = openSync(temporary, "wx");
    let size = 0;
    try {
      produce((bytes) => {
        hash.update(bytes);
        // biome-ignore lint/plugin: the same draft
        writeFileSync(descriptor, bytes);
        size += bytes.length;
      });
    } catch (error) {
      rmSync(temporary, { force: true });
      throw error;
    } finally {
      closeSync(descriptor);
    }
    const digest = `sha256:${hash.digest("hex")}`;
    publishFile(temporary, this.blobPath(digest));
    return { mediaType, digest, size };
  }

  putBytes(bytes: Buffer, mediaType: string): Descriptor {
    return this.putChunks((write) => write(bytes), mediaType);
  }

  putJSON(value: unknown, mediaType: string): Descriptor {
    return this.putBytes(Buffer.from(JSON.stringify(value)), mediaType);
  }

  /** All names: "registry/repository:tag" to manifest descriptor. */
  names(): Readonly<Record<string, NamedImage>> {
    const [node] = this.nodes;
    return node === undefined ? this.#stored() : namesOn(this.#stored(), node);
  }

  #stored(): Readonly<Record<string, NamedImage>> {
    return readStateFile<Record<string, NamedImage>>(this.namesFile, "Run `lenj up` to repair it.") ?? {};
  }

  get namesFile(): string {
    return `${this.folder}/names.json`;
  }

  setName(name: string, image: NamedImage): Promise<void> {
    return this.updateName(name, () => image);
  }

  /** I3. `change` returns undefined to remove the name. */
  updateName(name: string, change: (current: NamedImage | undefined) => NamedImage | undefined): Promise<void> {
    return this.updateNames((names) => ({ [name]: change(names[name]) }));
  }

  /** The same for several names, with one write. Names that `change` does not return stay. */
  updateNames(change: (names: Readonly<Record<string, NamedImage>>) => Readonly<Record<string, NamedImage | undefined>>): Promise<void> {
    // I2, for blobs that are hard links.
    syncPath(`${this.folder}/blobs`);
    return withLock(`${this.namesFile}.lock`, () => {
      const stored = this.#stored();
      const changes = planChanges(stored, change(this.names()), this.nodes);
      writeDurably(this.namesFile, JSON.stringify({ ...stored, ...changes }, null, 1), { mode: 0o644 });
    });
  }

  /** Moves images here from a store on the same file system. */
  takeImages(other: ImageStore, images: Readonly<Record<string, NamedImage>>): Promise<void> {
    const digests = [...other.usedDigests(Object.values(images))].filter((digest) => other.hasBlob(digest));
    return this.updateNames(() => {
      for (const digest of digests) renameDurably(other.blobPath(digest), this.blobPath(digest));
      return images;
    });
  }

  /** Removes a name, and the blobs that no other name needs. Throws Error if there is no such image, or if it is one of Lenj's own. */
  async remove(name: string): Promise<void> {
    const names = this.names();
    const images = keysOf(names, name).flatMap((key) => names[key] ?? []);
    if (images.length === 0) throw new Error(`Cannot remove ${name}: the lab has no such image. \`lenj image list\` shows the names.`);
    if (images.some((image) => isBuiltIn(name, image))) throw new Error(`Cannot remove ${name}: it is built into every lab.`);
    await this.updateName(name, () => undefined);
    // I2: an image that is being loaded may share them.
    await withLock(`${this.namesFile}.lock`, () => {
      const used = this.usedDigests();
      for (const digest of this.usedDigests(images)) if (!used.has(digest)) this.removeBlob(digest);
    });
  }

  /** Removes the images that were pulled for pods, and blobs that no name needs. Returns the removed names. */
  async prune(nowMs: number): Promise<string[]> {
    const cached = Object.entries(this.names()).flatMap(([name, { origin }]) => (origin === "cache" ? [name] : []));
    for (const name of cached) await this.remove(name);
    removeAbandoned(`${this.folder}/blobs`, new Set([...this.usedDigests()].map((digest) => this.blobPath(digest))), nowMs);
    return cached;
  }
}

export const isBuiltIn = (name: string, { origin }: NamedImage): boolean =>
  origin === undefined && /^lenj\.local\/(pause|web|store):/.test(name);

/** "nginx" → "docker.io/library/nginx:latest". A digest replaces the tag. Throws RangeError for a malformed name. */
export function normalizeImageName(name: string): string {
  const reference = parseImageReference(name);
  return formatImageReference(reference.digest === undefined ? reference : { ...reference, tag: undefined });
}

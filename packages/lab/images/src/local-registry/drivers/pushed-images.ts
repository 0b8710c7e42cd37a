// What users have pushed to a lab, on disk. Every record is a file of its own, so the server and `lenj image` need no lock.
//
//   blobs/ALGORITHM-HEX                         content of all repositories, including manifests
//   repositories/NAME/manifests/ALGORITHM-HEX   the manifest's media type; "+" stands for "/" in NAME
//   repositories/NAME/tags/TAG                  a digest
//   repositories/NAME/ports/PORT                the repository was pushed to as localhost:PORT/NAME
//   uploads/ID                                  unfinished files
//
// P1. A file appears by a rename, when it is complete and synced. A blob's digest has been verified by then.
// P2. A manifest is recorded after its parts, and a tag after its manifest. They are removed in the opposite order.
import { createHash, randomUUID } from "node:crypto";
import { createReadStream, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { makeDirectory, publishTree, removeDurably, syncPath, writeDurably } from "@lenj/base/durable";
import type { Descriptor } from "@lenj/runtime/core";
import { hasEmptiedBlob, isCutShort, namesIn, removeAbandoned, removeCorrupt, shareBlob, sizeOf } from "../../drivers/blob-files.js";
import {
  checkDigest,
  DistributionError,
  describedParts,
  isDigest,
  isRepository,
  isTag,
  type PushedManifest,
  parseManifest,
  partsOf,
} from "../protocol.js";
import { loopbackPortOf } from "./host-names.js";

const fileNameOf = (digest: string): string => checkDigest(digest).replace(":", "-");
const readIfPresent = (file: string): string | undefined => (existsSync(file) ? readFileSync(file, "utf8") : undefined);

/** With the algorithm of `expected`. */
async function digestOfFile(file: string, expected: string): Promise<string> {
  const [algorithm = ""] = checkDigest(expected).split(":");
  const hash = createHash(algorithm);
  for await (const chunk of createReadStream(file, { highWaterMark: 1024 * 1024 })) hash.update(chunk as Buffer);
  return `${algorithm}:${hash.digest("hex")}`;
}

interface DamagedReference {
  readonly repository: string;
  readonly reference: string;
  readonly file: string;
}

export class PushedImages {
  readonly #root: string;
  /** The modification time at which each blob was last found intact. */
  readonly #verified = new Map<string, number>();

  /** `directory` is that of the lab's ImageStore. */
  constructor(directory: string) {
    this.#root = `${directory}/pushed`;
  }

  blobPath(digest: string): string {
    return `${this.#root}/blobs/${fileNameOf(digest)}`;
  }

  /** A client skips the upload of a blob that the registry has, so a damaged one must count as missing. */
  async hasIntactBlob(digest: string): Promise<boolean> {
    const writtenMs = statSync(this.blobPath(digest), { throwIfNoEntry: false })?.mtimeMs;
    if (writtenMs === undefined) return false;
    if (this.#verified.get(digest) !== writtenMs && (await digestOfFile(this.blobPath(digest), digest)) !== digest) return false;
    this.#verified.set(digest, writtenMs);
    return true;
  }

  /** Returns the upload's ID. */
  startUpload(content: string | Buffer = ""): string {
    const id = randomUUID();
    makeDirectory(`${this.#root}/uploads`, 0o755);
    // biome-ignore lint/plugin: an upload is synced when it is finished
    writeFileSync(`${this.#root}/uploads/${id}`, content);
    return id;
  }

  uploadPath(id: string): string {
    const path = `${this.#root}/uploads/${id}`;
    if (!/^[0-9a-f-]{36}$/.test(id) || !existsSync(path))
      throw new DistributionError(404, "BLOB_UPLOAD_UNKNOWN", "blob upload unknown to registry");
    return path;
  }

  /** Turns an upload into a blob, or discards it if it has another digest. */
  async finishUpload(id: string, digest: string): Promise<void> {
    const actual = await digestOfFile(this.uploadPath(id), digest);
    if (actual === digest) return this.#move(id, this.blobPath(digest));
    rmSync(this.uploadPath(id));
    throw new DistributionError(400, "DIGEST_INVALID", `the content has the digest ${actual}, not ${digest}`);
  }

  /** `reference` is a tag or a digest. Returns the manifest's digest. */
  async putManifest(repository: string, reference: string, body: Buffer, push: { mediaType: string; port: string }): Promise<string> {
    const missing = partsOf(parseManifest(body.toString())).find((part) => !existsSync(this.blobPath(part)));
    if (missing !== undefined) throw new DistributionError(400, "MANIFEST_BLOB_UNKNOWN", `${missing} has not been pushed`);
    const digest = isTag(reference) ? `sha256:${createHash("sha256").update(body).digest("hex")}` : checkDigest(reference);
    const directory = this.#directoryOf(repository);
    await this.finishUpload(this.startUpload(body), digest);
    await this.#move(this.startUpload(), `${directory}/ports/${push.port}`);
    await this.#move(this.startUpload(push.mediaType), `${directory}/manifests/${fileNameOf(digest)}`);
    if (isTag(reference)) await this.#move(this.startUpload(digest), `${directory}/tags/${reference}`);
    return digest;
  }

  findManifest(repository: string, reference: string): Descriptor | undefined {
    const directory = this.#directoryOf(repository);
    const digest = isTag(reference) ? readIfPresent(`${directory}/tags/${reference}`) : reference;
    if (digest === undefined || !isDigest(digest)) return undefined;
    const mediaType = readIfPresent(`${directory}/manifests/${fileNameOf(digest)}`);
    return mediaType === undefined ? undefined : { mediaType, digest, size: statSync(this.blobPath(digest)).size };
  }

  readManifest(digest: string): PushedManifest {
    return parseManifest(readFileSync(this.blobPath(digest), "utf8"));
  }

  /** Removes a tag, or a manifest with all of its tags. */
  removeReference(repository: string, reference: string): void {
    const directory = this.#directoryOf(repository);
    for (const tag of this.tags(repository))
      if (tag === reference || this.findManifest(repository, tag)?.digest === reference) removeDurably(`${directory}/tags/${tag}`);
    if (isDigest(reference)) removeDurably(`${directory}/manifests/${fileNameOf(reference)}`);
  }

  repositories(): string[] {
    const all = namesIn(`${this.#root}/repositories`).map((name) => name.replaceAll("+", "/"));
    return all.filter((name) => isRepository(name) && this.manifests(name).length > 0).sort();
  }

  tags(repository: string): string[] {
    return namesIn(`${this.#directoryOf(repository)}/tags`).filter(isTag);
  }

  manifests(repository: string): string[] {
    return namesIn(`${this.#directoryOf(repository)}/manifests`)
      .map((name) => name.replace("-", ":"))
      .filter(isDigest);
  }

  /** The manifests, such as signatures, whose subject is `digest`. */
  referrers(repository: string, digest: string): string[] {
    return this.manifests(repository).filter((other) => this.readManifest(other).subject?.digest === digest);
  }

  /** Whether HOST/REPOSITORY was pushed here. The name stays valid when the lab gets another port, as a fork does. */
  wasPushedTo(host: string, repository: string): boolean {
    const port = loopbackPortOf(host);
    return port !== undefined && isRepository(repository) && existsSync(`${this.#directoryOf(repository)}/ports/${port}`);
  }

  /** The digests of all manifests and their parts. */
  usedDigests(): Set<string> {
    const manifests = this.repositories().flatMap((repository) => this.manifests(repository));
    return new Set(manifests.flatMap((digest) => [digest, ...partsOf(this.readManifest(digest))]));
  }

  /** Removes a tag or a manifest, and the content that no other tag needs. */
  remove(repository: string, reference: string): void {
    const image = this.#reachable(repository, [reference]);
    this.#freeing(() => {
      this.removeReference(repository, reference);
      this.#removeUntagged(repository, [...image]);
    });
  }

  /** Removes the manifests that no tag leads to, and unused content. Returns each as REPOSITORY@DIGEST. */
  prune(nowMs: number): string[] {
    const removed = this.#freeing(() => this.repositories().flatMap((name) => this.#removeUntagged(name, this.manifests(name))));
    const used = new Set([...this.usedDigests()].map((digest) => this.blobPath(digest)));
    for (const directory of ["blobs", "uploads"]) removeAbandoned(`${this.#root}/${directory}`, used, nowMs);
    return removed;
  }

  /** Adds all manifests and tags to `other`, where they replace tags of the same name. */
  copyTo(other: PushedImages): void {
    // P2: tags are read first and written last, so a push that runs meanwhile is left out or complete.
    const records = ["tags", "manifests", "ports"].flatMap((kind) =>
      this.repositories().flatMap((repository) =>
        namesIn(`${this.#directoryOf(repository)}/${kind}`).map((name) => ({
          path: `${other.#directoryOf(repository)}/${kind}/${name}`,
          content: readIfPresent(`${this.#directoryOf(repository)}/${kind}/${name}`),
        })),
      ),
    );
    if (records.length === 0) return;
    makeDirectory(`${other.#root}/blobs`, 0o755);
    for (const digest of this.usedDigests()) shareBlob(this.blobPath(digest), other.blobPath(digest));
    syncPath(`${other.#root}/blobs`);
    for (const { path, content } of records.reverse()) {
      if (content === undefined || content === readIfPresent(path)) continue;
      makeDirectory(dirname(path), 0o755);
      // No tag ends with this.
      writeDurably(path, content, { mode: 0o644, draftSuffix: "~" });
    }
  }

  /** The tags and manifests that cannot be pulled, each with the file at fault. Compares sizes and reads no layers. */
  findDamaged(): DamagedReference[] {
    return this.repositories().flatMap((repository) => {
      const directory = this.#directoryOf(repository);
      const faultOf = (digest: string): string | undefined => {
        const record = `${directory}/manifests/${fileNameOf(digest)}`;
        if (!sizeOf(record)) return record;
        try {
          const parts = describedParts(this.readManifest(digest));
          const bad = parts.find((part) => !existsSync(this.blobPath(part.digest)) || isCutShort(this.blobPath(part.digest), part.size));
          return bad && this.blobPath(bad.digest);
        } catch {
          return this.blobPath(digest);
        }
      };
      return [...this.tags(repository), ...this.manifests(repository)].flatMap((reference) => {
        const digest = isTag(reference) ? (readIfPresent(`${directory}/tags/${reference}`) ?? "") : reference;
        const file = isDigest(digest) ? faultOf(digest) : `${directory}/tags/${reference}`;
        return file === undefined ? [] : [{ repository, reference, file }];
      });
    });
  }

  /** Removes what {@link findDamaged} finds, so that it can be pushed again. Returns what was removed. */
  repair(): DamagedReference[] {
    const blobs = `${this.#root}/blobs`;
    if (!hasEmptiedBlob(blobs) && this.findDamaged().length === 0) return [];
    removeCorrupt(blobs);
    const damaged = this.findDamaged();
    for (const { repository, reference } of damaged)
      removeDurably(`${this.#directoryOf(repository)}/${isTag(reference) ? `tags/${reference}` : `manifests/${fileNameOf(reference)}`}`);
    return damaged;
  }

  #removeUntagged(repository: string, candidates: readonly string[]): string[] {
    const tagged = this.#reachable(repository, this.tags(repository));
    const removed = candidates.filter((digest) => !tagged.has(digest));
    for (const digest of removed) this.removeReference(repository, digest);
    return removed.map((digest) => `${repository}@${digest}`);
  }

  /** The manifests of these references, with the entries of indexes and with referrers. */
  #reachable(repository: string, references: readonly string[]): Set<string> {
    const all = new Map(this.manifests(repository).map((digest) => [digest, this.readManifest(digest)]));
    const found = new Set(references.flatMap((reference) => this.findManifest(repository, reference)?.digest ?? []));
    for (const digest of found) {
      for (const entry of all.get(digest)?.manifests ?? []) found.add(entry.digest);
      for (const [other, { subject }] of all) if (subject?.digest === digest) found.add(other);
    }
    return found;
  }

  /** Deletes the blobs that `change` leaves unused. */
  #freeing<T>(change: () => T): T {
    const before = this.usedDigests();
    const result = change();
    const after = this.usedDigests();
    for (const digest of before) if (!after.has(digest)) rmSync(this.blobPath(digest), { force: true });
    return result;
  }

  #directoryOf(repository: string): string {
    if (!isRepository(repository))
      throw new DistributionError(400, "NAME_INVALID", `invalid repository name ${JSON.stringify(repository)}`);
    return `${this.#root}/repositories/${repository.replaceAll("/", "+")}`;
  }

  async #move(upload: string, file: string): Promise<void> {
    makeDirectory(dirname(file), 0o755);
    await publishTree(this.uploadPath(upload), file);
  }
}

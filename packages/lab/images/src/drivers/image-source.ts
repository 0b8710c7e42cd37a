// The files of an image archive or of an unpacked one, taken into the image store.
//
// Owns:  which names of the source stand for which blob.
// M1. A file that is named for its digest counts only when its bytes have that digest.
import { createReadStream, existsSync, readdirSync, statSync } from "node:fs";
import { posix } from "node:path";
import type { Readable } from "node:stream";
import { extract } from "tar-stream";
import { openDecompressed } from "./decompress.js";
import type { Descriptor, ImageStore } from "./image-store.js";

const blobFolder = "blobs/sha256";

/** What tar-stream says of bytes that are no archive, or not all of one. */
const notTar = /^(?:Unexpected end of data|Invalid tar header)/;

/** An error of reading a tar file in words for whoever gave the file. */
function explainTarError(error: unknown, entries: number): unknown {
  if (!(error instanceof Error) || !notTar.test(error.message)) return error;
  return new Error(entries === 0 ? "it is not a tar archive" : "the archive is cut short or damaged", { cause: error });
}

export class ImageSource {
  readonly #files = new Map<string, Descriptor>();
  /** By the digest that they should have. */
  readonly #damaged = new Map<string, string>();

  private constructor(private readonly store: ImageStore) {}

  /** Takes in what is at `path`: a tar file, compressed or not, or a folder. */
  static async read(store: ImageStore, path: string): Promise<ImageSource> {
    const source = new ImageSource(store);
    const info = statSync(path, { throwIfNoEntry: false });
    if (info === undefined) throw new Error("no such file or directory");
    if (!info.isDirectory() && !info.isFile()) throw new Error("it is a pipe or a device; save the archive to a file first");
    await (info.isDirectory() ? source.#readFolder(path) : source.#readArchive(path));
    return source;
  }

  file(name: string): Descriptor | undefined {
    return this.#files.get(posix.normalize(name));
  }

  /** Whether it came from here; what other images brought does not make up for a broken one. */
  has(digest: string): boolean {
    return [...this.#files.values()].some((blob) => blob.digest === digest);
  }

  /** The content of a file that must be JSON; undefined when there is none. */
  json<T>(name: string): T | undefined {
    const found = this.file(name);
    if (found === undefined) return undefined;
    try {
      return JSON.parse(this.store.readBlob(found.digest).toString("utf8")) as T;
    } catch {
      throw new Error(`its ${name} is not valid JSON`);
    }
  }

  /** Why there is no blob of this digest, to follow "cannot load it: ". */
  describeMissing(what: string, digest: string): string {
    const found = this.#damaged.get(digest);
    return found === undefined ? `${what} ${digest} is missing` : `${what} ${digest} is damaged: its bytes have the digest ${found}`;
  }

  async #add(name: string, content: Readable): Promise<void> {
    const blob = await this.store.putStream(content, "application/octet-stream");
    this.#files.set(name, blob);
    const expected = name.startsWith(`${blobFolder}/`) ? `sha256:${posix.basename(name)}` : blob.digest;
    if (blob.digest !== expected) this.#damaged.set(expected, blob.digest);
  }

  async #readArchive(path: string): Promise<void> {
    const links = new Map<string, string>();
    const unpack = extract();
    const content = openDecompressed(path);
    content.once("error", (error) => unpack.destroy(error));
    content.pipe(unpack);
    let entries = 0;
    try {
      for await (const entry of unpack) {
        entries++;
        const { name: given, type, linkname } = entry.header;
        const name = posix.normalize(given);
        if (type === "file" || type === "contiguous-file") await this.#add(name, entry as unknown as Readable);
        else {
          // Older versions of docker save a layer that two images share once, and link to it.
          if (linkname) links.set(name, posix.normalize(type === "symlink" ? posix.join(posix.dirname(name), linkname) : linkname));
          entry.resume();
        }
      }
    } catch (error) {
      throw explainTarError(error, entries);
    }
    for (const [name, target] of links) {
      const found = this.#files.get(target);
      if (found !== undefined) this.#files.set(name, found);
    }
  }

  /** Only what an unpacked image has is read: the folder may hold anything else. */
  async #readFolder(path: string): Promise<void> {
    const add = async (name: string): Promise<void> => {
      if (statSync(`${path}/${name}`, { throwIfNoEntry: false })?.isFile()) await this.#add(name, createReadStream(`${path}/${name}`));
    };
    await add("index.json");
    await add("manifest.json");
    if (existsSync(`${path}/${blobFolder}`)) for (const name of readdirSync(`${path}/${blobFolder}`)) await add(`${blobFolder}/${name}`);
    const images = this.json<{ Config: string; Layers: string[] }[]>("manifest.json") ?? [];
    for (const name of new Set(images.flatMap(({ Config, Layers }) => [Config, ...Layers])))
      if (!this.#files.has(name) && !posix.normalize(name).startsWith("..")) await add(posix.normalize(name));
  }
}

// Reads images as `docker save` and OCI tools write them, archives and folders, into the lab's image store.
//
// A1. An image gets its name only when everything that a pod needs of it is there and has the digest that it should have.
// A2. Until then, its files are in a store of their own, so loads that run at once cannot disturb each other.

import { createHash, randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { messageOf } from "@lenj/base";
import { syncPath } from "@lenj/base/durable";
import { resolveImage } from "@lenj/runtime/core";
import { compressionOf, decompress } from "@lenj/runtime/registry";
import { PushedImages } from "../local-registry/drivers/pushed-images.js";
import { ImageSource } from "./image-source.js";
import { type Descriptor, ImageStore, isBuiltIn, mediaTypes, normalizeImageName } from "./image-store.js";

interface DockerImage {
  readonly Config: string;
  readonly RepoTags: readonly string[] | null;
  readonly Layers: readonly string[];
}

interface IndexEntry extends Descriptor {
  readonly annotations?: Readonly<Record<string, string>>;
}

interface Named {
  readonly manifest: Descriptor;
  readonly names: readonly string[];
}

/** Stores every image at `path`. Returns their names. Throws Error that says what is wrong with it, and then stores none. */
export async function loadArchive(store: ImageStore, path: string, nameOverride?: string): Promise<string[]> {
  const directory = `${store.folder}/blobs/.${randomUUID()}`;
  try {
    const draft = new ImageStore(directory);
    const images = await readImages(draft, await ImageSource.read(draft, path));
    const named = images.map(({ manifest, names }) => ({
      manifest,
      names: (nameOverride === undefined ? names : [nameOverride]).map(normalizeImageName),
    }));
    if (named.some(({ names }) => names.length === 0))
      throw new Error("an image in it has no name; give one with `lenj image load --name`");
    if (named.length === 0) throw new Error("it contains no image");
    if (nameOverride !== undefined && new Set(named.map(({ manifest }) => manifest.digest)).size > 1)
      throw new Error(`it contains ${named.length} images, and --name can name only one`);
    const entries = named.flatMap(({ manifest, names }) => names.map((name) => [name, { ...manifest, origin: "load" }] as const));
    for (const [name, image] of entries) checkName(store, name, image);
    await store.takeImages(draft, Object.fromEntries(entries));
    return [...new Set(entries.map(([name]) => name))];
  } catch (error) {
    throw new Error(`Cannot load ${path}: ${messageOf(error)}`, { cause: error });
  } finally {
    rmSync(directory, { recursive: true, force: true });
    syncPath(`${store.folder}/blobs`);
  }
}

/** Throws Error if pods that name `name` would not get this image. */
function checkName(store: ImageStore, name: string, { digest }: Descriptor): void {
  const [known, wanted] = [store.names()[name], name.split("@")[1]];
  if (known !== undefined && isBuiltIn(name, known))
    throw new Error(`${name} is built into every lab, and each start builds it again; give another name with --name`);
  if (wanted !== undefined && wanted !== digest) throw new Error(`its image has the digest ${digest}, not ${wanted}`);
  const [, host = "", repository = "", reference = ""] = /^([^/]+)\/([^:@]+):(.+)$/.exec(name) ?? [];
  const pushed = new PushedImages(store.folder);
  if (pushed.wasPushedTo(host, repository) && pushed.findManifest(repository, reference) !== undefined)
    throw new Error(`${name} was pushed to the lab's registry; push this image too, or first run \`lenj image remove ${name}\``);
}

/** As containerd does, prefers index.json: manifest.json has no digests, and lists only the platform of the host that saved the image. */
async function readImages(store: ImageStore, source: ImageSource): Promise<Named[]> {
  const docker = source.json<DockerImage[]>("manifest.json");
  const entries = source.json<{ manifests?: IndexEntry[] | null }>("index.json")?.manifests ?? [];
  if (docker !== undefined && entries.length === 0) return Promise.all(docker.map((image) => readDocker(store, source, image)));
  if (source.file("index.json") === undefined) throw new Error("it holds neither manifest.json (docker save) nor index.json (OCI layout)");
  const tagsOf = (config: Descriptor): string[] =>
    (docker ?? []).flatMap(({ Config, RepoTags }) => (source.file(Config)?.digest === config.digest ? (RepoTags ?? []) : []));
  // Docker lists the attestations and signatures of an image beside it.
  const images = entries.filter(({ annotations }) => annotations?.["io.containerd.manifest.subject"] === undefined);
  return images.map((entry) => {
    const tags = tagsOf(checkImage(store, source, entry));
    const { annotations = {}, mediaType, digest, size } = entry;
    const [full, short] = [annotations["io.containerd.image.name"], annotations["org.opencontainers.image.ref.name"]];
    // The OCI annotation often has only the tag.
    const names = full !== undefined ? [full] : tags.length > 0 || short === undefined ? tags : [short];
    return { manifest: { mediaType, digest, size }, names };
  });
}

async function readDocker(store: ImageStore, source: ImageSource, image: DockerImage): Promise<Named> {
  const file = (what: string, name: string): Descriptor => {
    const found = source.file(name);
    const digest = /[0-9a-f]{64}/.exec(name)?.[0];
    if (found === undefined) throw new Error(`${what} ${name} is missing`);
    if (name.startsWith("blobs/") && found.digest !== `sha256:${digest}`) throw new Error(source.describeMissing(what, `sha256:${digest}`));
    return found;
  };
  const config = file("configuration", image.Config);
  const { rootfs } = source.json<{ rootfs?: { diff_ids?: string[] } }>(image.Config) ?? {};
  const layers: Descriptor[] = [];
  for (const [position, name] of image.Layers.entries()) {
    const layer = file("layer", name);
    const compression = compressionOf(store.readHead(layer.digest, 4));
    const content = compression === undefined ? layer.digest : await digestDecompressed(store, layer.digest);
    const expected = rootfs?.diff_ids?.[position];
    if (content !== expected)
      throw new Error(`layer ${name} is damaged: its content has the digest ${content}, and ${expected} is expected`);
    layers.push({ ...layer, mediaType: compression === undefined ? mediaTypes.layerTar : `${mediaTypes.layerTar}+${compression}` });
  }
  const manifest = { schemaVersion: 2, mediaType: mediaTypes.manifest, config: { ...config, mediaType: mediaTypes.config }, layers };
  return { manifest: store.putJSON(manifest, mediaTypes.manifest), names: image.RepoTags ?? [] };
}

/**
 * Returns the image's configuration. Throws Error naming the first blob that a node of this host would miss. Of other platforms an
 * archive may hold less than its index.
 */
function checkImage(store: ImageStore, source: ImageSource, entry: Descriptor): Descriptor {
  const need = (what: string, { digest }: Descriptor): string => {
    if (!source.has(digest)) throw new Error(source.describeMissing(what, digest));
    return digest;
  };
  const read = (manifest: Descriptor): string => store.readBlob(need("manifest", manifest)).toString("utf8");
  const { config, layers } = resolveImage(read(entry), process.arch, read);
  need("configuration", config);
  for (const layer of layers) need("layer", layer);
  return config;
}

async function digestDecompressed(store: ImageStore, digest: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of decompress(store.streamBlob(digest))) hash.update(chunk);
  return `sha256:${hash.digest("hex")}`;
}

// Keeps the large layer of the built-in images in the user's cache, packed and unpacked, so that a new lab needs only hard links to it.
import { chmodSync, mkdirSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { linkLayer } from "@lenj/runtime/linked-tree";
import { type Descriptor, type ImageStore, type Manifest, mediaTypes } from "./image-store.js";

const name = "lenj.local/base:latest";

interface CachedLayer {
  readonly store: ImageStore;
  readonly cache: ImageStore | undefined;
  /** Changes whenever `make` would give another layer. */
  readonly recipe: string;
  /** Writes the layer to `store`. */
  readonly make: () => Descriptor;
  /** The directory in which the lab's nodes share unpacked layers. */
  readonly trees?: string | undefined;
}

/** Puts the layer into `store`. The cache keeps only the last one. */
export async function provideLayer({ store, cache, recipe, make, trees }: CachedLayer): Promise<Descriptor> {
  // A copy would cost as much as a new layer.
  if (cache === undefined || statSync(cache.folder).dev !== statSync(store.folder).dev) return make();
  const config = JSON.stringify({ recipe });
  const found = await take(store, cache, config).catch(() => undefined);
  const layer = found ?? make();
  // The lab works without the cache, which another command may be clearing.
  if (found === undefined) await keep(store, cache, config, layer).catch(() => {});
  if (trees !== undefined) await linkTree(store, cache, layer, trees).catch(() => {});
  return layer;
}

async function linkTree(store: ImageStore, cache: ImageStore, { digest }: Descriptor, trees: string): Promise<void> {
  // After `sudo`, the cache's owner could not delete root's directories.
  if (statSync(cache.folder).uid !== process.geteuid?.()) return;
  // The supervisor may not have made it yet. It must not pass on a set-group-ID bit.
  mkdirSync(dirname(trees), { recursive: true });
  chmodSync(dirname(trees), 0o700);
  await linkLayer({ file: store.blobPath(digest), digest, store: trees, kept: `${cache.folder}/unpacked` });
}

async function take(store: ImageStore, cache: ImageStore, config: string): Promise<Descriptor | undefined> {
  const image = cache.names()[name];
  if (image === undefined) return undefined;
  const { config: cached, layers: [layer] = [] } = JSON.parse(cache.readBlob(image.digest).toString("utf8")) as Manifest;
  if (cached === undefined || layer === undefined || cache.readBlob(cached.digest).toString("utf8") !== config) return undefined;
  await store.adoptBlob(cache, layer.digest);
  return store.hasBlob(layer.digest) ? layer : undefined;
}

async function keep(store: ImageStore, cache: ImageStore, config: string, layer: Descriptor): Promise<void> {
  if (name in cache.names()) await cache.remove(name);
  await cache.adoptBlob(store, layer.digest);
  const parts = { config: cache.putBytes(Buffer.from(config), mediaTypes.config), layers: [layer] };
  await cache.setName(name, cache.putJSON({ schemaVersion: 2, mediaType: mediaTypes.manifest, ...parts }, mediaTypes.manifest));
}

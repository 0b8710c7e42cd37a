// Keeps the large layer of the built-in images in the user's cache, so that a new lab needs only a hard link to it.
import { statSync } from "node:fs";
import { type Descriptor, type ImageStore, type Manifest, mediaTypes } from "./image-store.js";

const name = "lenj.local/base:latest";

interface CachedLayer {
  readonly store: ImageStore;
  readonly cache: ImageStore | undefined;
  /** Changes whenever `make` would give another layer. */
  readonly recipe: string;
  /** Writes the layer to `store`. */
  readonly make: () => Descriptor;
}

/** Puts the layer into `store`. The cache keeps only the last one. */
export async function provideLayer({ store, cache, recipe, make }: CachedLayer): Promise<Descriptor> {
  // A copy would cost as much as a new layer.
  if (cache === undefined || statSync(cache.folder).dev !== statSync(store.folder).dev) return make();
  const config = JSON.stringify({ recipe });
  const found = await take(store, cache, config).catch(() => undefined);
  if (found !== undefined) return found;
  const layer = make();
  // The lab works without the cache, which another command may be clearing.
  await keep(store, cache, config, layer).catch(() => {});
  return layer;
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

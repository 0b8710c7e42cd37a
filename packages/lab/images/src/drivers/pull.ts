// Pulls an image from its registry into the lab. Runs on the host, with the host's proxy settings and CAs.
//
// U1. Content of the user's cache reaches a lab only after the registry has accepted a request for the image.
// U2. During an outage the cache stands in for the registry, but only for requests with credentials that the image was pulled with.
import { messageOf } from "@lenj/base";
import { isSha256, parseImageReference } from "@lenj/runtime/core";
import { type RegistryClient, RegistryError, resolveRemoteImage } from "@lenj/runtime/registry";
import { type Descriptor, type ImageStore, mediaTypes, type NamedImage, normalizeImageName } from "./image-store.js";
import { anonymousLogin, hashLogin, hostLoginOf, loginsOf, normalizeRegistry } from "./logins.js";
import { describeManifest } from "./manifest-lookup.js";
import type { PullRequest, PullResult } from "./pull-requests.js";
import { withClient } from "./registry-access.js";

const blobsAtOnce = 3;
/** Remembered for one name. Pods with other credentials need the registry. */
const loginsMax = 100;

export { loginFor } from "./docker-credentials.js";
export { dockerHubMirrors } from "./docker-settings.js";
export { clearUserCache, openUserCache, userCacheDirectory } from "./user-cache.js";

export interface PullOptions {
  readonly store: ImageStore;
  /** The user's cache. It saves downloads, and stands in for a registry that is unreachable. */
  readonly cache?: ImageStore | undefined;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

export interface NodePullOptions extends PullOptions {
  /** The registries from which pods without a Secret pull with the host's login. */
  readonly registryLogins?: readonly string[] | undefined;
}

/** `lenj image pull`, with the host's login. Resolves with the image's full name. Throws Error with the registry's message. */
export async function pullImage(given: string, options: PullOptions): Promise<string> {
  const name = normalizeImageName(given);
  await withClient({ name }, { ...options, mayUseHostLogin: () => true }, async (client, login) => {
    const manifest = await download(client, await lookUp(client, name, options), options);
    await options.store.setName(name, { ...manifest, origin: "pull" });
    await saveToCache(name, manifest, [login], options);
  });
  return name;
}

/** Pulls on behalf of a node. Never rejects. */
export async function pullForNode(request: PullRequest, options: NodePullOptions): Promise<PullResult> {
  const { name } = request;
  const logins = loginsOf(request, options.registryLogins);
  const mayUseHostLogin = (registry: string): boolean => logins.includes(hostLoginOf(registry));
  let isLookedUp = false;
  try {
    return await withClient(request, { ...options, mayUseHostLogin }, async (client, login) => {
      const found = await lookUp(client, name, options);
      isLookedUp = true;
      const manifest = await download(client, found, options);
      await options.store.updateName(name, (current) => recordPull(current, manifest, login));
      // Not even the hash of a pod's Secret outlives its lab.
      await saveToCache(name, manifest, request.login !== undefined && login === hashLogin(request.login) ? [] : [login], options);
      return { manifest };
    });
  } catch (error) {
    const message = messageOf(error);
    if (error instanceof RegistryError && error.isDenied)
      return { failure: "denied", message: `${message}. ${adviseOnAccess(request, mayUseHostLogin)}` };
    // After the lookup, a cached image is known to be out of date.
    if (isLookedUp || !(error instanceof RegistryError)) return { failure: "failed", message };
    const cached = error.isOutage ? await takeFromCache(name, logins, options).catch(() => undefined) : undefined;
    if (cached !== undefined) return { manifest: cached };
    return { failure: error.isOutage ? "unreachable" : error.status === 404 ? "not-found" : "failed", message };
  }
}

function adviseOnAccess({ name, login }: PullRequest, mayUseHostLogin: (registry: string) => boolean): string {
  const registry = normalizeRegistry(parseImageReference(name).registry);
  if (login !== undefined) return `Check the credentials for ${registry} in the pod's imagePullSecrets`;
  const fix = mayUseHostLogin(registry)
    ? `run \`docker login ${registry}\` on the host`
    : `use the host's login: run \`lenj image pull ${name}\`, or restart the lab with \`lenj up --registry-login ${registry}\``;
  return `If the image is private, add imagePullSecrets to the pod, or ${fix}`;
}

async function saveToCache(
  name: string,
  manifest: Descriptor,
  logins: readonly string[],
  { store, cache, onProgress }: PullOptions,
): Promise<void> {
  try {
    await cache?.adoptImage(store, manifest);
    await cache?.updateName(name, (current) => {
      const earlier = current?.digest === manifest.digest ? (current.logins ?? []) : [];
      return { ...manifest, origin: "cache", logins: [...new Set([...logins, ...earlier])] };
    });
  } catch (error) {
    onProgress(`not saved to the user's cache: ${(error as Error).message}`);
  }
}

/** U2. Only for a name that the lab does not have: its own copy may be newer, or need credentials. */
async function takeFromCache(name: string, logins: readonly string[], { store, cache }: PullOptions): Promise<Descriptor | undefined> {
  const image = cache?.names()[name];
  const login = [anonymousLogin, ...logins].find((one) => image?.logins?.includes(one));
  if (image === undefined || login === undefined) return undefined;
  if (cache?.manifestsOf(image.digest) === undefined || store.names()[name] !== undefined) return undefined;
  const manifest = { mediaType: image.mediaType, digest: image.digest, size: image.size };
  await store.adoptImage(cache, manifest);
  await store.updateName(name, (current) => current ?? recordPull(undefined, manifest, login));
  return manifest;
}

function recordPull(current: NamedImage | undefined, manifest: Descriptor, login: string): NamedImage {
  // Loaded while the pull was running.
  if (current !== undefined && current.origin !== "pull" && current.origin !== "cache") return current;
  const origin = current?.origin ?? "cache";
  const wasOpen = current?.digest === manifest.digest && current.logins === undefined;
  if (login === anonymousLogin || origin === "pull" || wasOpen) return { ...manifest, origin };
  return { ...manifest, origin, logins: [...new Set([login, ...(current?.logins ?? [])])].slice(0, loginsMax) };
}

/** Asks the registry what `name` is now, and stores that manifest. Docker Hub counts a GET against its pull limit, but not a HEAD. */
async function lookUp(client: RegistryClient, name: string, { store, cache, signal }: PullOptions): Promise<Descriptor> {
  const { digest, tag = "latest" } = parseImageReference(name);
  const mayHaveIt = (images: ImageStore | undefined): boolean =>
    images?.names()[name] !== undefined || (digest !== undefined && isSha256(digest) && images?.hasBlob(digest) === true);
  if (mayHaveIt(store) || mayHaveIt(cache)) {
    const current = await client.manifestDigest(digest ?? tag, signal).catch((error: unknown) => {
      // The response to HEAD has no message, so a refusal is repeated with GET.
      if (error instanceof RegistryError && !error.isOutage) return undefined;
      throw error;
    });
    if (current !== undefined && isSha256(current) && current === (digest ?? current)) {
      if (cache !== undefined) await store.adoptBlob(cache, current);
      if (store.hasBlob(current)) return describeManifest(store, current);
    }
  }
  const { body, mediaType } = await client.manifest(digest ?? tag, signal);
  return store.putBytes(body, mediaType);
}

/** Downloads what the store lacks of the image for this platform. */
async function download(
  client: RegistryClient,
  manifest: Descriptor,
  { store, cache, signal, onProgress }: PullOptions,
): Promise<Descriptor> {
  const read = async ({ digest }: Descriptor): Promise<string> => {
    if (cache !== undefined) await store.adoptBlob(cache, digest);
    if (!store.hasBlob(digest)) store.putBytes((await client.manifest(digest, signal)).body, mediaTypes.manifest);
    return store.readBlob(digest).toString("utf8");
  };
  const { config, layers } = await resolveRemoteImage(await read(manifest), process.arch, read);
  if (cache !== undefined) for (const { digest } of [config, ...layers]) await store.adoptBlob(cache, digest);
  const waiting = [...new Map([config, ...layers].map((blob) => [blob.digest, blob])).values()].filter(
    ({ digest }) => !store.hasBlob(digest),
  );
  const totalBytes = waiting.reduce((sum, { size }) => sum + size, 0);
  if (waiting.length > 0) onProgress(`downloading ${waiting.length} blobs, ${formatSize(totalBytes)}`);
  // The first failure stops the other downloads. The next pull resumes them.
  const failed = new AbortController();
  const stop = AbortSignal.any([signal, failed.signal]);
  let doneBytes = 0;
  const work = async (): Promise<void> => {
    for (let blob = waiting.shift(); blob !== undefined; blob = waiting.shift()) {
      await client.download(blob, store.blobPath(blob.digest), stop);
      doneBytes += blob.size;
      onProgress(`${formatSize(doneBytes)} of ${formatSize(totalBytes)}`);
    }
  };
  await Promise.all(Array.from({ length: blobsAtOnce }, () => work().catch((error: unknown) => failed.abort(error))));
  stop.throwIfAborted();
  return manifest;
}

const formatSize = (bytes: number): string => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`);

// Pulls an image from its registry into the lab. Runs on the host, with the host's proxy settings, CAs and docker credentials.
import { messageOf } from "@lenj/base";
import { parseImageReference } from "@lenj/runtime/core";
import { RegistryClient, RegistryError, resolveRemoteImage, serverOf } from "@lenj/runtime/registry";
import { loginFor } from "./docker-credentials.js";
import { dockerHubMirrors, settingsFor } from "./docker-settings.js";
import { type Descriptor, type ImageStore, mediaTypes, type NamedImage, normalizeImageName } from "./image-store.js";
import { hashLogin, type PodCredentials, type PullRequest, type PullResult } from "./pull-requests.js";

const blobsAtOnce = 3;
/** Remembered for one name. Pods with other credentials need the registry. */
const loginsMax = 100;

export { clearUserCache, openUserCache, userCacheDirectory } from "./user-cache.js";
export { dockerHubMirrors, loginFor };

export interface PullOptions {
  readonly store: ImageStore;
  /** The user's cache. It saves downloads, and stands in for a registry that is unreachable. */
  readonly cache?: ImageStore | undefined;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

/** `lenj image pull`. Resolves with the image's full name. Throws Error with the registry's message. */
export async function pullImage(name: string, options: PullOptions): Promise<string> {
  const full = normalizeImageName(name);
  const manifest = await withClient(full, undefined, options, async (client) =>
    download(client, await lookUp(client, full, options), options),
  );
  options.store.setName(full, { ...manifest, origin: "pull" });
  await saveToCache(manifest, full, options);
  return full;
}

/** Pulls on behalf of a node. Never rejects. */
export async function pullForNode({ name, login }: PullRequest, options: PullOptions): Promise<PullResult> {
  let isLookedUp = false;
  try {
    const manifest = await withClient(name, login, options, async (client) => {
      const found = await lookUp(client, name, options);
      isLookedUp = true;
      return download(client, found, options);
    });
    options.store.updateName(name, (current) => recordPull(current, manifest, login));
    // Without a name, an image that needed a pod's Secret is used again only after its registry has accepted the request.
    await saveToCache(manifest, login === undefined ? name : undefined, options);
    return { manifest };
  } catch (error) {
    const message = messageOf(error);
    if (error instanceof RegistryError && error.isDenied) return { failure: "denied", message };
    // After the lookup, a cached image is known to be out of date.
    if (isLookedUp || !(error instanceof RegistryError)) return { failure: "failed", message };
    const cached = error.isOutage ? await takeFromCache(name, options).catch(() => undefined) : undefined;
    if (cached !== undefined) return { manifest: cached };
    return { failure: error.isOutage ? "unreachable" : error.status === 404 ? "not-found" : "failed", message };
  }
}

async function saveToCache(manifest: Descriptor, name: string | undefined, { store, cache, onProgress }: PullOptions): Promise<void> {
  try {
    await cache?.adoptImage(store, manifest);
    if (name !== undefined) cache?.setName(name, { ...manifest, origin: "cache" });
  } catch (error) {
    onProgress(`not saved to the user's cache: ${(error as Error).message}`);
  }
}

/** Only for a name that the lab does not have: its own copy may be newer, or need credentials. */
async function takeFromCache(name: string, { store, cache }: PullOptions): Promise<Descriptor | undefined> {
  const image = cache?.names()[name];
  if (image === undefined || cache?.manifestsOf(image.digest) === undefined || store.names()[name] !== undefined) return undefined;
  await store.adoptImage(cache, image);
  store.updateName(name, (current) => current ?? image);
  return image;
}

function recordPull(current: NamedImage | undefined, manifest: Descriptor, login: PodCredentials | undefined): NamedImage {
  // Loaded while the pull was running.
  if (current !== undefined && current.origin !== "pull" && current.origin !== "cache") return current;
  const origin = current?.origin ?? "cache";
  const wasOpen = current?.digest === manifest.digest && current.logins === undefined;
  if (login === undefined || origin === "pull" || wasOpen) return { ...manifest, origin };
  return { ...manifest, origin, logins: [...new Set([hashLogin(login), ...(current?.logins ?? [])])].slice(0, loginsMax) };
}

/**
 * As docker does, tries an image of Docker Hub at each mirror first, and goes on after any failure. A pod's credentials replace those of
 * the host, so that wrong ones fail. Credentials for Docker Hub never go to a mirror.
 */
async function withClient<T>(
  name: string,
  login: PodCredentials | undefined,
  { signal, onProgress }: PullOptions,
  work: (client: RegistryClient) => Promise<T>,
): Promise<T> {
  const reference = parseImageReference(name);
  const use = async (client: RegistryClient): Promise<T> => {
    try {
      return await work(client);
    } finally {
      await client.close();
    }
  };
  const failures: string[] = [];
  for (const mirror of reference.registry === "docker.io" ? dockerHubMirrors() : []) {
    const { host } = new URL(mirror);
    try {
      return await use(RegistryClient.openAt(mirror, reference, login === undefined ? loginFor(host) : undefined, settingsFor(host)));
    } catch (error) {
      signal.throwIfAborted();
      const failure = `mirror ${mirror}: ${(error as Error).message}`;
      failures.push(failure);
      onProgress(failure);
    }
  }
  const credentials = login === undefined ? loginFor(reference.registry) : { ...login, identityToken: "", registryToken: "" };
  return use(RegistryClient.open(reference, credentials, settingsFor(serverOf(reference.registry)))).catch((error: unknown) => {
    if (error instanceof RegistryError) error.message = [error.message, ...failures].join("; ");
    throw error;
  });
}

/** Asks the registry what `name` is now, and stores that manifest. */
async function lookUp(client: RegistryClient, name: string, { store, signal }: PullOptions): Promise<Descriptor> {
  const { digest, tag = "latest" } = parseImageReference(name);
  const known = store.names()[name];
  if (known !== undefined && store.hasBlob(known.digest)) {
    const current = await client.manifestDigest(digest ?? tag, signal).catch((error: unknown) => {
      // The response to HEAD has no message, so a refusal is repeated with GET.
      if (error instanceof RegistryError && !error.isOutage) return undefined;
      throw error;
    });
    if (current === known.digest) return { mediaType: known.mediaType, digest: known.digest, size: known.size };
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

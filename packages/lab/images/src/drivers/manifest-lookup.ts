// Decides what a node gets for an image name: what the lab has, or what the image's registry has now.
//
// L1. Loaded and built-in images are never looked up.
// L2. Any other tag is looked up for every request. The cached image is used only if its registry is unreachable.
// L3. An image pulled for a pod with credentials goes only to requests with the same credentials, or with some that the registry accepts.
// L4. A manifest is served only if all of its image is present.
import {
  type Descriptor,
  type ImageStore,
  isBuiltIn,
  mediaTypes,
  type NamedImage,
  normalizeImageName,
  ownRegistry,
} from "./image-store.js";
import { loginsOf } from "./logins.js";
import type { PullRequest, PullResult } from "./pull-requests.js";

export type Pull = (request: PullRequest) => Promise<PullResult>;

export async function lookUpManifest(
  store: ImageStore,
  request: PullRequest,
  pull: Pull | undefined,
  registryLogins?: readonly string[],
): Promise<PullResult> {
  const { name, login } = request;
  const digest = name.split("@")[1];
  const copies = digest === undefined ? copiesByTag(store, name) : copiesByDigest(store, digest);
  const own = loginsOf(request, registryLogins);
  const isUsable = ({ logins }: NamedImage): boolean => logins === undefined || logins.some((one) => own.includes(one));
  const usable = copies.find(isUsable);
  const isLoaded = usable?.origin === undefined || usable.origin === "load";
  // A digest cannot change.
  if (usable !== undefined && (isLoaded || digest !== undefined)) return { manifest: usable };

  const asks = pull !== undefined && !name.startsWith(`${ownRegistry}/`);
  const result: PullResult = asks ? await pull(request) : { failure: "disabled", message: "" };
  if ("manifest" in result) return result;
  // `lenj image pull` may have had credentials or settings that the helper lacks.
  if (usable?.origin === "pull" && login === undefined) return { manifest: usable };
  if (result.failure !== "unreachable" && result.failure !== "disabled") return result;
  if (usable !== undefined) return { manifest: usable };
  if (copies.length > 0) {
    const message = [result.message, "the lab's copy of the image was pulled with other credentials"].filter(Boolean).join("; ");
    return { failure: "denied", message };
  }
  if (digest === undefined || store.manifestsOf(digest) === undefined) return result;
  // An earlier version of a tag keeps its blobs, and needs the same credentials as the current one.
  const isRestricted = Object.entries(store.names()).some(
    ([other, image]) => repositoryOf(other) === repositoryOf(name) && !isUsable(image),
  );
  return isRestricted ? result : { manifest: describeManifest(store, digest) };
}

const repositoryOf = (name: string): string => name.replace(/@.*|:[^/:]*$/, "");

/**
 * Whether every node counts as having `image` already; undefined if not. With a `digest`, nodes must replace another version.
 * Throws RangeError for a malformed name.
 */
export function findPreloaded(store: ImageStore, image: string): { readonly digest?: string } | undefined {
  const name = normalizeImageName(image);
  const [repository, digest] = name.split("@");
  const isMatch = (known: string, found: NamedImage): boolean =>
    known === name || (found.digest === digest && known.replace(/:[^/:]*$/, "") === repository);
  const [, found] =
    Object.entries(store.names()).find((entry) => isMatch(...entry) && entry[1].origin !== "cache" && !isBuiltIn(...entry)) ?? [];
  if (found === undefined) return undefined;
  return found.origin === "pull" ? {} : { digest: found.digest };
}

function copiesByTag(store: ImageStore, name: string): NamedImage[] {
  const image = store.names()[name];
  return image !== undefined && store.manifestsOf(image.digest) !== undefined ? [image] : [];
}

/** The manifest once for each name that leads to it, directly or through an index, with that name's origin and logins. */
function copiesByDigest(store: ImageStore, digest: string): NamedImage[] {
  const copies: NamedImage[] = [];
  for (const image of Object.values(store.names()))
    if (store.manifestsOf(image.digest)?.includes(digest) === true) copies.push({ ...image, ...describeManifest(store, digest) });
  return copies;
}

export function describeManifest(store: ImageStore, digest: string): Descriptor {
  const body = store.readBlob(digest);
  const { mediaType, manifests } = JSON.parse(body.toString("utf8")) as { mediaType?: string; manifests?: unknown };
  return { mediaType: mediaType ?? (manifests === undefined ? mediaTypes.manifest : mediaTypes.index), digest, size: body.length };
}

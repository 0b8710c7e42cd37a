// Manifests and indexes of images, and which entry of an index a node runs.
// Source: OCI image specification, manifest.md and image-index.md; containerd's platforms package.
import { RuntimeError } from "./errors.js";

export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly platform?: { readonly os: string; readonly architecture: string; readonly variant?: string };
}

/** An image, or with `manifests` an index of images. */
export interface Manifest {
  readonly schemaVersion?: number;
  readonly mediaType?: string;
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
  readonly manifests?: readonly Descriptor[];
}

export interface ResolvedImage {
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

/** An index may list indexes, up to this depth. */
const indexDepthMax = 4;
/** By the architecture's name in Node.js. Like containerd, a node runs only the baseline variant. */
const platforms: Readonly<Record<string, { readonly name: string; readonly pattern: RegExp }>> = {
  x64: { name: "linux/amd64", pattern: /^linux\/(amd64|x86[_-]64)(\/v1)?$/i },
  arm64: { name: "linux/arm64", pattern: /^linux\/(arm64|aarch64)(\/v?8(\.0)?)?$/i },
};

export const isSha256 = (digest: string): boolean => /^sha256:[0-9a-f]{64}$/.test(digest);

/**
 * Follows `manifest` (JSON) to the image for `architecture` (`process.arch`). `read` returns the manifest of an index entry.
 * Throws RuntimeError: NOT_FOUND if the platform has no image, UNKNOWN for a malformed manifest.
 */
export function resolveImage(manifest: string, architecture: string, read: (entry: Descriptor) => string): ResolvedImage {
  const search = searchImage(manifest, architecture);
  let step = search.next("");
  while (step.done !== true) step = search.next(read(step.value));
  return step.value;
}

/** Yields each index entry whose manifest it needs, and is resumed with that manifest. */
type Search<Result> = Generator<Descriptor, Result, string>;

/** `resolveImage` in steps, for a caller that downloads the manifests. */
export function* searchImage(manifest: string, architecture: string): Search<ResolvedImage> {
  const wanted = platforms[architecture] ?? { name: `linux/${architecture}`, pattern: new RegExp(`^linux/${architecture}$`) };
  const others = new Set<string>();
  function* visit(text: string, depth: number): Search<ResolvedImage | undefined> {
    const { config, layers, manifests } = parseManifest(text);
    if (!Array.isArray(manifests)) {
      if (config === undefined || !Array.isArray(layers))
        throw new RuntimeError("UNKNOWN", "manifest is neither an image nor an index of images");
      return { config: checked(config), layers: layers.map(checked) };
    }
    if (depth >= indexDepthMax) throw new RuntimeError("UNKNOWN", `image indexes are nested more than ${indexDepthMax} deep`);
    const entries: readonly Descriptor[] = manifests;
    for (const entry of entries) others.add(platformOf(entry));
    // An entry without a platform may be an index that has the right one.
    const candidates = [
      ...entries.filter((entry) => wanted.pattern.test(platformOf(entry))),
      ...entries.filter((entry) => !entry.platform),
    ];
    for (const entry of candidates) {
      const image = yield* visit(yield checked(entry), depth + 1);
      if (image !== undefined) return image;
    }
    return undefined;
  }
  const image = yield* visit(manifest, 0);
  if (image !== undefined) return image;
  const available = [...others].filter((name) => name !== "" && name !== "unknown/unknown").join(", ");
  throw new RuntimeError(
    "NOT_FOUND",
    `no match for platform in manifest: need ${wanted.name}, the image has ${available || "none"}: not found`,
  );
}

function parseManifest(text: string): Manifest {
  let manifest: Manifest | null;
  try {
    manifest = JSON.parse(text) as Manifest | null;
  } catch (error) {
    throw new RuntimeError("UNKNOWN", "manifest is not valid JSON", { cause: error });
  }
  if (manifest?.schemaVersion === 1) throw new RuntimeError("UNKNOWN", "docker manifest schema 1 is not supported");
  return manifest ?? {};
}

const platformOf = ({ platform }: Descriptor): string =>
  [platform?.os, platform?.architecture, platform?.variant].filter(Boolean).join("/");

/** Digests become file names, and sizes limit downloads. */
function checked(descriptor: Descriptor): Descriptor {
  const { digest, size } = descriptor;
  if (!isSha256(digest)) throw new RuntimeError("UNKNOWN", `unsupported digest ${JSON.stringify(digest)}`);
  if (!Number.isSafeInteger(size) || size < 0) throw new RuntimeError("UNKNOWN", `invalid size ${JSON.stringify(size)} of ${digest}`);
  return descriptor;
}

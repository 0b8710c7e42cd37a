// The names, manifests and errors of the OCI distribution specification 1.1. Pure.
import type { Descriptor } from "@lenj/runtime/core";

/** A refusal, with the HTTP status and the specification's error code. */
export class DistributionError extends Error {
  override readonly name = "DistributionError";

  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export const isTag = (text: string): boolean => /^\w[\w.-]{0,127}$/.test(text);
export const isDigest = (text: string): boolean => /^(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})$/.test(text);
export const isRepository = (text: string): boolean => text.length <= 255 && /^[a-z0-9]+(([./]|__?|-+)[a-z0-9]+)*$/.test(text);

export function checkDigest(text: string): string {
  if (!isDigest(text)) throw new DistributionError(400, "DIGEST_INVALID", `${JSON.stringify(text)} is not a sha256 or sha512 digest`);
  return text;
}

/** An image manifest or an index. */
export interface PushedManifest {
  readonly mediaType?: string;
  readonly artifactType?: string;
  readonly config?: Descriptor;
  readonly layers?: readonly (Descriptor & { readonly urls?: readonly string[] })[];
  readonly manifests?: readonly Descriptor[];
  readonly subject?: Descriptor;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The digests that must be pushed before the manifest. */
export const partsOf = (manifest: PushedManifest): string[] => describedParts(manifest).map(({ digest }) => digest);

/** Layers with URLs are stored elsewhere. */
export function describedParts({ config, layers, manifests }: PushedManifest): Descriptor[] {
  const stored = (layers ?? []).filter(({ urls }) => !urls?.length);
  return [...(config ? [config] : []), ...stored, ...(manifests ?? [])];
}

export function parseManifest(text: string): PushedManifest {
  try {
    const manifest = JSON.parse(text) as PushedManifest & { readonly schemaVersion?: unknown };
    if (manifest.schemaVersion !== 2) throw new Error("schemaVersion must be 2");
    for (const digest of [...partsOf(manifest), ...(manifest.subject ? [manifest.subject.digest] : [])]) checkDigest(digest);
    return manifest;
  } catch (error) {
    throw new DistributionError(400, "MANIFEST_INVALID", `manifest invalid: ${(error as Error).message}`);
  }
}

// Unpacks a layer into a tree while it verifies the digest of the uncompressed content.
import { createHash } from "node:crypto";
import { RuntimeError } from "../../core/errors.js";
import { decompress } from "./decompress.js";
import { type LayerTree, UnstackableError } from "./layer-apply.js";

/**
 * `source` must fail unless its bytes have `digest`.
 * Throws RuntimeError if the layer cannot be unpacked or its uncompressed digest is not `diffID`. The tree is unusable then.
 */
export async function applyLayer(
  tree: LayerTree,
  source: AsyncGenerator<Buffer>,
  { digest, diffID }: { readonly digest: string; readonly diffID: string },
): Promise<void> {
  // Such a layer is the archive itself, so a second hash would prove nothing more.
  const isUncompressed = digest === diffID;
  const hash = createHash("sha256");
  async function* hashed(): AsyncGenerator<Buffer> {
    for await (const chunk of decompress(source)) {
      hash.update(chunk);
      yield chunk;
    }
  }
  const archive = isUncompressed ? source : hashed();
  try {
    await tree.apply(archive);
  } catch (error) {
    if (error instanceof RuntimeError || error instanceof UnstackableError) throw error;
    throw new RuntimeError("UNKNOWN", `failed to extract layer ${diffID}: ${(error as Error).message}`, { cause: error });
  } finally {
    await archive.return(undefined);
  }
  const actual = isUncompressed ? digest : `sha256:${hash.digest("hex")}`;
  if (actual !== diffID)
    throw new RuntimeError("FAILED_PRECONDITION", `failed to extract layer ${diffID}: wrong diff id calculated on extraction "${actual}"`);
}

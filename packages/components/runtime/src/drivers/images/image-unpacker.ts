// Downloads an image's layers and unpacks them into the tree store.
//
// U1. A layer's key covers the layers below it, because its whiteouts and parent directories depend on them.
// U2. An image that cannot be an overlay of its layers is flattened into one tree, whose key is the image's ID.
// U3. Downloads resume: a blob's part file is continued, and counts only when its digest is right.
// U4. A node whose connection to the mirror stalls does not block the nodes that wait for the same layer.
import { createHash } from "node:crypto";
import { createReadStream, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "@lenj/base";
import type { Descriptor } from "../../core/image-manifest.js";
import { assembleFixups, type FileFixup } from "../../core/launch/file-fixups.js";
import type { NodePrivileges } from "../../core/process-plan.js";
import type { Launcher } from "../launcher/launcher.js";
import { LayerTree, UnstackableError, whiteoutAt } from "./layer-apply.js";
import { applyLayer } from "./layer-stream.js";
import type { RegistryClient } from "./registry-client.js";
import type { TreeStore } from "./tree-store.js";

export interface RemoteLayer extends Descriptor {
  readonly diffID: string;
}

export interface ImagePull {
  readonly id: string;
  /** Lowest first. */
  readonly layers: readonly RemoteLayer[];
  readonly client: RegistryClient;
  readonly signal: AbortSignal;
}

/** An image with more layers is flattened. Docker builds at most 127, and overlayfs stacks at most 500. */
const layersMax = 255;
/** Receiving this much counts as progress (U4). */
const progressBytes = 1024 * 1024;

export const hexOf = (digest: string): string => digest.slice("sha256:".length);

/** U1. */
export function layerKeysOf(layers: readonly Pick<RemoteLayer, "diffID">[]): string[] {
  const chain = createHash("sha256");
  return layers.map(({ diffID }) =>
    chain
      .update(`layer ${JSON.stringify(diffID)}`)
      .copy()
      .digest("hex"),
  );
}

export class ImageUnpacker {
  #hasWhiteouts = false;

  constructor(
    private readonly trees: TreeStore,
    private readonly options: { readonly privileges: NodePrivileges; readonly launcher: Launcher; readonly logger: Logger },
  ) {}

  /** Resolves with the keys of the image's trees, lowest first. They are present and claimed. */
  async unpack(pull: ImagePull): Promise<string[]> {
    const keys = (await this.#stack(pull)) ?? [await this.#provide(pull, hexOf(pull.id), pull.layers, undefined)];
    for (const layer of pull.layers) rmSync(this.#blobFile(pull, layer), { force: true });
    return keys;
  }

  /** Undefined: U2. */
  async #stack(pull: ImagePull): Promise<string[] | undefined> {
    const { id, layers } = pull;
    if (layers.length === 0 || layers.length > layersMax || this.trees.has(hexOf(id))) return undefined;
    const keys = layerKeysOf(layers);
    const paths = keys.map((key) => this.trees.pathOf(key));
    try {
      if (layers.length > 1) await this.#checkWhiteouts(this.trees.draftOf(hexOf(id)));
      for (const [at, key] of keys.entries()) await this.#provide(pull, key, layers.slice(at, at + 1), paths.slice(0, at));
      return keys;
    } catch (error) {
      if (!(error instanceof UnstackableError)) throw error;
      this.options.logger.info("Flattening an image, so it shares no layers", { image: id, reason: error.message });
      return undefined;
    }
  }

  /** Some file systems refuse them, among them overlayfs itself. */
  async #checkWhiteouts(probe: string): Promise<void> {
    if (this.#hasWhiteouts) return;
    await this.#runFixups([whiteoutAt(Buffer.from(probe))]);
    if (!existsSync(probe)) throw new UnstackableError("the file system does not support whiteouts");
    rmSync(probe);
    this.#hasWhiteouts = true;
  }

  async #provide(pull: ImagePull, key: string, layers: readonly RemoteLayer[], lowers: readonly string[] | undefined): Promise<string> {
    const { client, signal } = pull;
    const progress = new Progress();
    const setsOwner = this.options.privileges.manyIDs && process.geteuid?.() === 0;
    await this.trees.provide(key, { signal, hasProgressed: () => !client.isNear || progress.take() }, async (draft) => {
      const tree = new LayerTree(draft, { setsOwner, runFixups: (fixups) => this.#runFixups(fixups), signal, lowers });
      for (const layer of layers) await applyLayer(tree, progress.count(await this.#open(pull, layer)), layer);
    });
    return key;
  }

  /** Layers from a mirror are unpacked as they arrive. Others are kept until the image is complete (U3). */
  async #open(pull: ImagePull, layer: RemoteLayer): Promise<AsyncIterable<Buffer>> {
    const { client, signal } = pull;
    if (client.isNear) return client.stream(layer, signal);
    await client.download(layer, this.#blobFile(pull, layer), signal);
    return createReadStream(this.#blobFile(pull, layer), { highWaterMark: 256 * 1024 });
  }

  #runFixups(fixups: readonly FileFixup[]): Promise<void> {
    return this.options.launcher.runToEnd(assembleFixups(this.options.privileges.architecture, fixups));
  }

  /** Of one image: two with a common layer may be pulled at once. */
  #blobFile({ id }: ImagePull, { digest }: Descriptor): string {
    return join(this.trees.directory, "blobs", `${hexOf(digest)}-${hexOf(id)}`);
  }
}

class Progress {
  #bytes = 0;
  #isUnpacking = false;

  async *count(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    this.#isUnpacking = false;
    for await (const chunk of source) {
      this.#bytes += chunk.length;
      this.#isUnpacking = true;
      yield chunk;
      this.#isUnpacking = false;
    }
    this.#isUnpacking = true;
  }

  /** Whether there was progress since this last returned true. Slow unpacking is not a stall: another node of the host would be no faster. */
  take(): boolean {
    if (this.#bytes < progressBytes && !this.#isUnpacking) return false;
    this.#bytes = 0;
    return true;
  }
}

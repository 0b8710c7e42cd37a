import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { digestOf, imageConfigOf, packFiles, type TestFile } from "@lenj/runtime/testing";
import { tinyImage } from "../node/tiny-image.js";

export interface Layer {
  readonly blob: Buffer;
  readonly digest: string;
  readonly diffID: string;
  readonly files: number;
  /** Of its files and directories, in whole blocks. */
  readonly diskBytes: number;
}

const layerBytesMax = 125e6;
const layersMin = 8;
const blockBytes = 4_096;
const filesPerDirectory = 10;
const oci = "application/vnd.oci.image";
export const manifestType = `${oci}.manifest.v1+json`;

/** About 40 kB on average and 3 kB in the median. */
const sizeOf = (file: number): number => (file % 200 === 199 ? 5e6 : file % 10 === 9 ? 120_000 : 200 + ((file * 7_919) % 5_500));

export class LargeImage {
  /** Files are pieces of the Node.js binary, so they compress as machine code and text do. */
  readonly #content = readFileSync(process.execPath);
  #position = 0;

  async baseLayers(bytes: number): Promise<Layer[]> {
    const count = Math.max(layersMin, Math.ceil(bytes / layerBytesMax));
    const layers: Layer[] = [];
    for (let at = 0; at < count; at += 2) {
      const pair = [at, at + 1].filter((one) => one < count);
      layers.push(...(await Promise.all(pair.map((one) => this.layer(`usr/lib/part-${one}`, bytes / count)))));
    }
    return layers;
  }

  /** Every call returns different content. */
  layer(root: string, bytes: number): Promise<Layer> {
    const directory = (name: string): TestFile => ({ header: { name: `${name}/`, type: "directory", mode: 0o755 } });
    const entries = root.split("/").map((_, at, parts) => directory(parts.slice(0, at + 1).join("/")));
    for (let file = 0, left = Math.round(bytes); left > 0; file++) {
      const parent = `${root}/package-${Math.floor(file / filesPerDirectory)}`;
      if (file % filesPerDirectory === 0) entries.push(directory(parent));
      const content = this.#content.subarray(this.#position, this.#position + Math.min(sizeOf(file), left));
      entries.push({ header: { name: `${parent}/file-${file}` }, content });
      this.#position = (this.#position + content.length) % this.#content.length;
      left -= content.length;
    }
    return compress(entries);
  }
}

/** The layer with the image's entrypoint. */
export const entrypointLayer = (): Promise<Layer> => compress(tinyImage("").layers.flat());

async function compress(entries: readonly TestFile[]): Promise<Layer> {
  const tar = await packFiles(entries);
  const blob = await promisify(gzip)(tar, { level: 1, chunkSize: 4 << 20 });
  const blocks = entries.reduce((sum, { content }) => sum + Math.ceil((content?.length ?? 1) / blockBytes), 0);
  return { blob, digest: digestOf(blob), diffID: digestOf(tar), files: entries.length, diskBytes: blocks * blockBytes };
}

/** Uploads what the registry lacks. Resolves with the image's name. */
export async function pushImage(registry: string, tag: string, layers: readonly Layer[]): Promise<string> {
  const base = `http://${registry}/v2/large`;
  const send = async (method: string, path: string, type: string, body: Buffer): Promise<void> => {
    const response = await fetch(`${base}/${path}`, { method, body, headers: { "content-type": type } });
    if (response.status !== 201) throw new Error(`${method} ${base}/${path} failed with ${response.status}: ${await response.text()}`);
  };
  const manifest = await storeImage(layers, async (blob, digest) => {
    const { ok } = await fetch(`${base}/blobs/${digest}`, { method: "HEAD" });
    if (!ok) await send("POST", `blobs/uploads/?digest=${digest}`, "application/octet-stream", blob);
  });
  await send("PUT", `manifests/${tag}`, manifestType, manifest);
  return `${registry}/large:${tag}`;
}

/** Stores the configuration and the layers, and resolves with the manifest. */
export async function storeImage(layers: readonly Layer[], store: (blob: Buffer, digest: string) => Promise<void>): Promise<Buffer> {
  const describe = async (blob: Buffer, digest: string, mediaType: string): Promise<object> => {
    await store(blob, digest);
    return { mediaType, digest, size: blob.length };
  };
  const config = imageConfigOf(
    tinyImage("").config ?? {},
    layers.map(({ diffID }) => diffID),
  );
  const manifest = {
    schemaVersion: 2,
    mediaType: manifestType,
    config: await describe(config, digestOf(config), `${oci}.config.v1+json`),
    layers: [] as object[],
  };
  for (const { blob, digest } of layers) manifest.layers.push(await describe(blob, digest, `${oci}.layer.v1.tar+gzip`));
  return Buffer.from(JSON.stringify(manifest));
}

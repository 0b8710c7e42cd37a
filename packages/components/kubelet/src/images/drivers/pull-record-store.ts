// The files that say with what each image was pulled (core/pull-records.ts).
//
// Owns:  <root>/image_manager, laid out as upstream's kubelet does.
// S1. That a pull with a secret begins is on disk before it does: an image whose pull was interrupted is never taken for an open one.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { KeyedLock } from "@lenj/base";
import { isDamaged, makeDirectory, readStateFile, writeAllDurably } from "@lenj/base/durable";
import type { PulledRecord } from "../core/pull-records.js";
import type { PullRecords } from "../image-puller.js";

export class PullRecordStore implements PullRecords {
  readonly #pulling: string;
  readonly #pulled: string;

  constructor(rootDirectory: string) {
    this.#pulling = join(rootDirectory, "image_manager", "pulling");
    this.#pulled = join(rootDirectory, "image_manager", "pulled");
  }

  /** S1. */
  async begin(image: string): Promise<void> {
    const intent = { kind: "ImagePullIntent", apiVersion: "kubelet.config.k8s.io/v1beta1", image };
    await write(this.#pulling, fileName(image), intent);
  }

  async wasBegun(image: string): Promise<boolean> {
    return existsSync(join(this.#pulling, fileName(image)));
  }

  async end(image: string, record: PulledRecord | undefined): Promise<void> {
    if (record !== undefined) await write(this.#pulled, fileName(record.imageRef), record);
    await rm(join(this.#pulling, fileName(image)), { force: true });
  }

  async read(imageRef: string): Promise<PulledRecord | undefined> {
    // For each container, and small: not worth a thread.
    const path = join(this.#pulled, fileName(imageRef));
    // A record without credentials makes every pod ask the registry again.
    if (isDamaged(path)) return { kind: "ImagePulledRecord", apiVersion: "kubelet.config.k8s.io/v1beta1", lastUpdatedTime: "", imageRef };
    return readStateFile<PulledRecord>(path, "");
  }

  async keepOnly(imageRefs: readonly string[]): Promise<void> {
    const kept = new Set(imageRefs.map(fileName));
    for (const name of await readdir(this.#pulled).catch(() => []))
      if (!kept.has(name)) await rm(join(this.#pulled, name), { force: true });
  }
}

function fileName(text: string): string {
  return `sha256-${createHash("sha256").update(text).digest("hex")}`;
}

/** Pods may pull one image at once, and two writes of one file would share their draft. */
const writes = new KeyedLock();

async function write(directory: string, name: string, content: object): Promise<void> {
  makeDirectory(directory);
  const path = join(directory, name);
  await writes.run(path, () => writeAllDurably([{ path, content: JSON.stringify(content) }]));
}

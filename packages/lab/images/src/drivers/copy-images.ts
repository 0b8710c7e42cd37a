// Copies images between registry directories, such as a lab's and its snapshot's. Blobs are shared as hard links where that is possible,
// so removing an image from one directory never affects another.
import { existsSync } from "node:fs";
import { PushedImages } from "../local-registry/drivers/pushed-images.js";
import { shareBlob } from "./blob-files.js";
import { ImageStore, isBuiltIn } from "./image-store.js";

/** Names and tags of `from` replace those in `to`, whose others stay. Built-in images are left out: every start builds them. */
export async function copyImages(from: string, to: string): Promise<void> {
  if (!existsSync(from)) return;
  const [source, target] = [new ImageStore(from), new ImageStore(to)];
  const named = Object.entries(source.names()).filter((entry) => !isBuiltIn(...entry));
  for (const digest of source.usedDigests(named.map(([, image]) => image))) shareBlob(source.blobPath(digest), target.blobPath(digest));
  await target.updateNames(() => Object.fromEntries(named));
  new PushedImages(from).copyTo(new PushedImages(to));
}

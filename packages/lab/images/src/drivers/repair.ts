// Finds and removes images whose files are damaged, as a power cut left them in earlier releases.
//
// R1. An intact registry costs one stat call for each blob. Blobs are read only after something was found.
import { existsSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { isDamaged, renameDurably, syncPath } from "@lenj/base/durable";
import { PushedImages } from "../local-registry/drivers/pushed-images.js";
import { hasEmptiedBlob, isCorrupt, isCutShort, namesIn, removeCorrupt, shareBlob } from "./blob-files.js";
import { type Descriptor, ImageStore, isBuiltIn, type Manifest } from "./image-store.js";

/** The first blob of an image that is cut short, or with `orMissing` absent. An index may lack other platforms. */
function findWrongBlob(store: ImageStore, manifest: Descriptor, orMissing = false): string | undefined {
  const file = store.blobPath(manifest.digest);
  if (!existsSync(file) || isDamaged(file)) return file;
  const { config, layers = [], manifests = [] } = JSON.parse(store.readBlob(manifest.digest).toString("utf8")) as Manifest;
  const isWrong = ({ digest, size }: Descriptor): boolean =>
    (orMissing && !store.hasBlob(digest)) || isCutShort(store.blobPath(digest), size);
  const wrong = [...(config === undefined ? [] : [config]), ...layers].find(isWrong);
  if (wrong !== undefined) return store.blobPath(wrong.digest);
  return manifests.flatMap((entry) => (store.hasBlob(entry.digest) ? (findWrongBlob(store, entry, orMissing) ?? []) : []))[0];
}

/** A file of a named image that is damaged, or the directory of blobs if no platform is left. */
function findFault(store: ImageStore): string | undefined {
  if (isDamaged(store.namesFile)) return store.namesFile;
  const faultOf = (image: Descriptor): string | undefined =>
    findWrongBlob(store, image) ??
    (store.manifestsOf(image.digest) === undefined ? (findWrongBlob(store, image, true) ?? `${store.folder}/blobs`) : undefined);
  return Object.values(store.names()).flatMap((image) => faultOf(image) ?? [])[0];
}

export const looksIntact = (store: ImageStore): boolean => findFault(store) === undefined && !hasEmptiedBlob(`${store.folder}/blobs`);

/** A damaged file in a lab's registry directory, or in a copy of one. Changes nothing. */
export const findDamagedImageFile = (directory: string): string | undefined =>
  findFault(new ImageStore(directory)) ?? new PushedImages(directory).findDamaged()[0]?.file;

/** Replaces damaged blobs in `directory` with those of another registry directory, for as long as that has them intact. */
export function mendImages(directory: string, source: string): void {
  for (const tried = new Set<string>(); existsSync(directory);) {
    const file = findDamagedImageFile(directory) ?? "";
    if (tried.has(file) || !/blobs[\\/][\w-]+$/.test(file) || !mendBlob(file, `${source}${file.slice(directory.length)}`)) return;
    tried.add(file);
  }
}

/** Reads every blob in `directory`. Returns the first one with a wrong digest that `source` cannot replace. */
export function verifyImages(directory: string, source: string): string | undefined {
  const blobs = ["blobs", "pushed/blobs"].flatMap((part) => namesIn(`${directory}/${part}`).map((name) => `${part}/${name}`));
  const wrong = blobs.find((blob) => isCorrupt(`${directory}/${blob}`) && !mendBlob(`${directory}/${blob}`, `${source}/${blob}`));
  return wrong && `${directory}/${wrong}`;
}

function mendBlob(file: string, spare: string): boolean {
  if (!existsSync(spare) || isCorrupt(spare)) return false;
  rmSync(file, { force: true });
  shareBlob(spare, file);
  syncPath(dirname(file));
  return true;
}

/** Removes what cannot be pulled any more from a lab's registry directory. Returns a line for the user about each loss. */
export async function repairImages(directory: string): Promise<string[]> {
  if (!existsSync(directory)) return [];
  const store = new ImageStore(directory);
  const pushed = new PushedImages(directory).repair();
  const lines = pushed
    .filter(({ reference }) => !reference.includes(":"))
    .map(({ repository, reference, file }) => `${file} was damaged: push ${repository}:${reference} again`);
  if (looksIntact(store)) return lines;
  if (isDamaged(store.namesFile)) {
    renameDurably(store.namesFile, `${store.namesFile}.damaged`);
    lines.push(`${store.namesFile} was damaged: repeat \`lenj image load\` and \`lenj image pull\` for the images that you need`);
  }
  const faults = new Map(Object.entries(store.names()).map(([name, image]) => [name, findWrongBlob(store, image)]));
  removeCorrupt(`${directory}/blobs`);
  const lost = Object.entries(store.names()).filter(([, { digest }]) => store.manifestsOf(digest) === undefined);
  await store.updateNames(() => Object.fromEntries(lost.map(([name]) => [name, undefined])));
  // The others come back by themselves.
  const added = lost.filter(
    ([name, image]) => image.origin !== "cache" && !isBuiltIn(name, image) && !name.startsWith("registry.k8s.io/pause:"),
  );
  return [
    ...lines,
    ...added.map(([name]) => `${faults.get(name) ?? `a file in ${directory}/blobs`} was damaged or missing: load or pull ${name} again`),
  ];
}

// Keeps a node's unpacked images for a copy of its index, such as a lab's snapshot. A hold is a claim in the tree store (tree-store.ts).
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { makeDirectory, removeDurably, writeAllDurably } from "@lenj/base/durable";
import { readImageIndex } from "./image-index.js";

/** `root` is the runtime's --root. */
export const imageIndexOf = (root: string): string => join(root, "images.json");

/** The trees that an index refers to and that the store has. */
export const treesOf = (index: string, store: string): string[] => treesNamedBy(index).filter((tree) => existsSync(join(store, tree)));

/** Relative to the store's directory. */
export function treesNamedBy(index: string): string[] {
  const keys = readImageIndex(index).flatMap(({ trees }) => trees);
  return [...new Set(keys)].map((key) => `rootfs/${key}`);
}

/** No node removes these trees until `releaseTrees`. */
export async function holdTrees(store: string, holder: string, trees: readonly string[]): Promise<void> {
  const directories = [...new Set(trees)].map((tree) => join(store, tree.replace(/^rootfs/, "users")));
  for (const directory of directories) makeDirectory(directory, 0o755);
  await writeAllDurably(directories.map((directory) => ({ path: join(directory, holder), content: "", draftSuffix: "~" })));
}

/** A tree that nobody needs any more goes when a node next removes an image. */
export function releaseTrees(store: string, holder: string): void {
  const users = join(store, "users");
  for (const key of existsSync(users) ? readdirSync(users) : [])
    if (existsSync(join(users, key, holder))) removeDurably(join(users, key, holder));
}

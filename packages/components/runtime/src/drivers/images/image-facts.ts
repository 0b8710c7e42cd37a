// What starting a container has to know of its image's files. They never change, so each thing is looked up once.

import { dirname } from "node:path";
import { getOrInsert } from "@lenj/base";
import type { AccountFiles } from "../../core/accounts.js";
import { cleanPath } from "../../core/mount-plan.js";
import type { StoredImage } from "./image-store.js";
import { LayerStack } from "./layer-stack.js";

/** Of one image; past that all are forgotten. */
const pathsMax = 1_000;

const accounts = new WeakMap<StoredImage["config"], AccountFiles>();
const resolved = new WeakMap<StoredImage["config"], Map<string, string>>();

export function accountsOf({ config, layers }: StoredImage): AccountFiles {
  const read = (path: string): string => new LayerStack(layers).readText(path);
  return getOrInsert(accounts, config, () => ({ passwd: read("/etc/passwd"), group: read("/etc/group") }));
}

/** The directory that has to be there for a mount whose path leads through a link of the image; undefined: there is no link. */
export function linkedDirectory(
  image: StoredImage,
  mount: { readonly containerPath: string; readonly isDirectory?: boolean },
): string | undefined {
  const path = cleanPath(mount.containerPath);
  const real = realPathOf(image, path);
  return real === path ? undefined : mount.isDirectory === true ? real : dirname(real);
}

/** Where the image's links lead a clean `path`. */
export function realPathOf({ config, layers }: StoredImage, path: string): string {
  const paths = getOrInsert(resolved, config, () => new Map<string, string>());
  if (paths.size >= pathsMax) paths.clear();
  return getOrInsert(paths, path, () => new LayerStack(layers).resolve(path));
}

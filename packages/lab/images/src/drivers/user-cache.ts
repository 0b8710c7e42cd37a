// The images that this user's labs have pulled or built. The cache outlives the labs, which hold hard links to its blobs or copies of them.
import { accessSync, constants, rmSync } from "node:fs";
import { homedir } from "node:os";
import { makeDirectory } from "@lenj/base/durable";
import { ImageStore } from "./image-store.js";
import { looksIntact } from "./repair.js";

export function userCacheDirectory(): string {
  const { LENJ_CACHE, XDG_CACHE_HOME } = process.env;
  return `${LENJ_CACHE || `${XDG_CACHE_HOME || `${homedir()}/.cache`}/lenj`}/lenj-images`;
}

/** Undefined if the cache is not writable. Labs then pull without it. */
export function openUserCache(): ImageStore | undefined {
  try {
    // It may hold private images.
    makeDirectory(userCacheDirectory());
    accessSync(userCacheDirectory(), constants.W_OK);
    const cache = new ImageStore(userCacheDirectory());
    // Labs would take over damaged blobs, and whatever is cached can be pulled again.
    if (looksIntact(cache)) return cache;
    clearUserCache();
    makeDirectory(userCacheDirectory());
    return new ImageStore(userCacheDirectory());
  } catch {
    return undefined;
  }
}

export const clearUserCache = (): void => rmSync(userCacheDirectory(), { recursive: true, force: true });

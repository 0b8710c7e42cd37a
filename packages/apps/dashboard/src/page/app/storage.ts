import { attempt } from "@lenj/base";

/** A browser may deny storage, for example to a page that was opened from a file. */
export function withStorage<T>(use: (storage: Storage) => T): T | undefined {
  return attempt(() => use(localStorage));
}

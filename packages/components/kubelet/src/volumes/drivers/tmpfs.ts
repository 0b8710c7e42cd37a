// Directories in memory for volumes that must not reach the disk: one file system for all of them, since mounting one each costs a pod more
// than its files do.
//
// Owns:  <root>/memory, a tmpfs, with a directory for each pod; at a volume's own place is a link into it.

import { lstatSync, mkdirSync, readlinkSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { removeTree } from "@lenj/component-base";
import { isMountPoint, mountTmpfs } from "./mounts.js";
import { shownIn } from "./plugins/atomic-writer.js";

export class MemoryDirectories {
  readonly #root: string;
  #mounted: Promise<void> | undefined;

  constructor(rootDirectory: string) {
    this.#root = join(rootDirectory, "memory");
  }

  /** Where the content of the volume at `directory` goes; made when it is not there. */
  async ensure(uid: string, directory: string): Promise<string> {
    const present = lstatSync(directory, { throwIfNoEntry: false });
    // Earlier kubelets mounted one file system a volume, or wrote to the disk. Running containers have that directory.
    if (present?.isDirectory() === true && (shownIn(directory) !== undefined || (await isMountPoint(directory)))) return directory;
    await (this.#mounted ??= this.#mount());
    // The name of a volume is unique in its pod.
    const place = join(this.#root, uid, basename(directory));
    mkdirSync(place, { recursive: true, mode: 0o755 });
    if (present?.isSymbolicLink() === true && readlinkSync(directory) === place) return place;
    removeTree(directory);
    mkdirSync(dirname(directory), { recursive: true });
    symlinkSync(place, directory);
    return place;
  }

  remove(uid: string): void {
    removeTree(join(this.#root, uid));
  }

  async #mount(): Promise<void> {
    try {
      mkdirSync(this.#root, { recursive: true });
      if (!(await isMountPoint(this.#root))) await mountTmpfs(this.#root, { mode: 0o755 });
    } catch (error) {
      this.#mounted = undefined;
      throw error;
    }
  }
}

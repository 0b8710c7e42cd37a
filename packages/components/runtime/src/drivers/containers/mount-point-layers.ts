// Layers below an image that hold nothing but empty places to mount on. Containers with the same mounts share one; else each would make a
// dozen files in its writable layer, and copy their directories there.
//
// Owns:  one directory a layer, named after its content.
// P1. A layer only saves work: a container's program makes what it does not find, and what the image has hides the layer's.
// P2. A layer appears whole, and stays while a container's record names it.
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { removeTree } from "@lenj/component-base";
import type { MountPoint } from "../../core/mount-points.js";

/** Kept for containers to come, beside those in use. */
const spareLayersMax = 32;
const draftName = "draft";

export class MountPointLayers {
  /** The one that was asked for last is last. */
  readonly #names: Set<string>;

  /** `directory`: on the file system of the writable layers, so that all files of a container are of one device. */
  constructor(readonly directory: string) {
    mkdirSync(directory, { recursive: true, mode: 0o711 });
    removeTree(this.pathOf(draftName));
    this.#names = new Set(readdirSync(directory).filter((name) => /^[0-9a-f]{32}$/.test(name)));
  }

  pathOf(name: string): string {
    return `${this.directory}/${name}`;
  }

  /** The name of a layer with `points`, whose paths are clean and lead through no link. Undefined: it cannot be made (P1). */
  provide(points: readonly MountPoint[], inUse: () => ReadonlySet<string | undefined>): string | undefined {
    const name = createHash("sha256").update(JSON.stringify(points)).digest("hex").slice(0, 32);
    if (!this.#names.delete(name)) {
      this.#collect(inUse());
      if (!this.#make(name, points)) return undefined;
    }
    this.#names.add(name);
    return name;
  }

  #make(name: string, points: readonly MountPoint[]): boolean {
    const draft = this.pathOf(draftName);
    try {
      mkdirSync(draft, { mode: 0o755 });
      for (const { containerPath, isDirectory } of points) {
        mkdirSync(draft + (isDirectory ? containerPath : dirname(containerPath)), { recursive: true, mode: 0o755 });
        if (!isDirectory) writeFileSync(draft + containerPath, "", { mode: 0o644 });
      }
      renameSync(draft, this.pathOf(name));
      return true;
    } catch {
      // Mounts that contradict each other, or a full disk: the container's start says which.
      removeTree(draft);
      return false;
    }
  }

  #collect(inUse: ReadonlySet<string | undefined>): void {
    for (const name of [...this.#names].filter((known) => !inUse.has(known)).slice(0, -spareLayersMax)) {
      this.#names.delete(name);
      removeTree(this.pathOf(name));
    }
  }
}

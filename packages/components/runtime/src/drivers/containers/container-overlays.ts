// The overlay mounts of one container: its root, and its image volumes.
//
// Owns:  links to layers, and mount points, in the container's run directory. The mounts exist only in the container's mount namespace.
// O1. Mount options are limited to one page, so they name each layer by a short link, relative to the run directory.
import { mkdirSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { removeFile } from "@lenj/component-base";
import type { OverlayMount } from "../../core/launch/mount-steps.js";
import type { StoredImage } from "../images/image-store.js";

export class ContainerOverlays {
  #count = 0;

  constructor(
    readonly directory: string,
    private readonly needsUserXattr: boolean,
  ) {}

  /** For a pod with its own users: the directory of all layers, and where the launcher shows it with shifted owners. */
  shifted({ layers }: StoredImage): { image: string; lower: string } {
    const lower = join(this.directory, "image");
    mkdirSync(lower, { recursive: true });
    return { image: dirname(layers[0] as string), lower };
  }

  layersOf(image: StoredImage, shiftsOwners: boolean): readonly string[] {
    if (!shiftsOwners) return image.layers;
    const { lower } = this.shifted(image);
    return image.layers.map((layer) => join(lower, basename(layer)));
  }

  /** `layers` are lowest first. `writable` contains the directories `upper` and `work`. */
  root(layers: readonly string[], writable: string): OverlayMount {
    // overlayfs splits options at commas and lower layers at colons. A backslash escapes both, and itself.
    const quoted = writable.replace(/[\\,:]/g, "\\$&");
    return this.#prepare("rootfs", layers, [`upperdir=${quoted}/upper`, `workdir=${quoted}/work`]);
  }

  /** A read-only overlay, which needs at least two layers. */
  volume(layers: readonly string[]): OverlayMount {
    return this.#prepare(`volume-${this.#count}`, layers, []);
  }

  #prepare(name: string, layers: readonly string[], options: readonly string[]): OverlayMount {
    const target = join(this.directory, name);
    mkdirSync(target, { recursive: true });
    const lowers = layers.map((layer) => this.#link(layer)).reverse();
    return { target, options: [`lowerdir=${lowers.join(":")}`, ...options, ...(this.needsUserXattr ? ["userxattr"] : [])].join(",") };
  }

  /** O1. */
  #link(layer: string): string {
    const name = String(this.#count++);
    const link = join(this.directory, name);
    try {
      symlinkSync(layer, link);
    } catch {
      // A runtime that was killed while it started the container has left one.
      removeFile(link);
      symlinkSync(layer, link);
    }
    return name;
  }
}

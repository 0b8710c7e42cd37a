// Reads unpacked layers as overlayfs would show them, without a mount.
//
// A layer hides files only with whiteouts (character devices 0:0). It has no opaque directories: layer-apply.ts does not create any.
// Source: the kernel's Documentation/filesystems/overlayfs.rst.

import { lstatSync, readdirSync, readFileSync, readlinkSync, type Stats } from "node:fs";
import { dirname, join } from "node:path";
import { getOrInsert } from "@lenj/base";
import { resolveLinks } from "../host/rooted-path.js";

export interface StackedFile {
  /** The file in the highest layer that has it. */
  readonly hostPath: Buffer;
  readonly stats: Stats;
  /** Of a directory: the layers whose entries it shows, highest first. */
  readonly layers: readonly Buffer[];
}

/** Unless stated otherwise, paths are absolute and clean, and lead through no symbolic link. */
export class LayerStack {
  readonly #layersByDirectory = new Map<string, readonly Buffer[]>();

  /** `layers` are directories that never change, lowest first. With "latin1", each character of a path inside them is one byte. */
  constructor(
    layers: readonly string[],
    private readonly encoding: "utf8" | "latin1" = "utf8",
  ) {
    this.#layersByDirectory.set("/", layers.map((layer) => Buffer.from(layer)).reverse());
  }

  find(path: string): StackedFile | undefined {
    let found: StackedFile | undefined;
    const layers: Buffer[] = [];
    for (const layer of this.#layersOf(dirname(path))) {
      const hostPath = this.#hostPath(layer, path);
      const stats = lstatSync(hostPath, { throwIfNoEntry: false });
      if (stats === undefined) {
        // Throws while another node's garbage collection has moved the layer aside, so that it does not count as empty.
        lstatSync(layer);
        continue;
      }
      if (stats.isCharacterDevice() && stats.rdev === 0) break;
      found ??= { hostPath, stats, layers };
      if (!stats.isDirectory()) break;
      layers.push(layer);
    }
    return found;
  }

  /** Empty if `path` is not a directory. */
  namesIn(path: string): string[] {
    const names = new Set(this.#layersOf(path).flatMap((layer) => readdirSync(this.#hostPath(layer, path), this.encoding)));
    return [...names].filter((name) => this.find(join(path, name)) !== undefined);
  }

  /** Follows the symbolic links in any path. */
  resolve(path: string): string {
    return resolveLinks(path, (part) => {
      const file = this.find(part);
      return file?.stats.isSymbolicLink() === true ? readlinkSync(file.hostPath, this.encoding) : undefined;
    });
  }

  /** The text of the file at any path; empty if there is none. */
  readText(path: string): string {
    try {
      const file = this.find(this.resolve(path));
      // An image may have a pipe or a device there, which would never end.
      return file?.stats.isFile() === true ? readFileSync(file.hostPath, "utf8") : "";
    } catch {
      return "";
    }
  }

  #layersOf(directory: string): readonly Buffer[] {
    return getOrInsert(this.#layersByDirectory, directory, () => this.find(directory)?.layers ?? []);
  }

  #hostPath(layer: Buffer, path: string): Buffer {
    return Buffer.concat([layer, Buffer.from(path, this.encoding)]);
  }
}

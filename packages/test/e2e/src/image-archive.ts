// An image for tests that move a tag.

import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { findProgram } from "@lenj/base/programs";
import { writeImageArchive } from "@lenj/base/testing";

/** Writes an archive of example.com/tool:1, which holds /busybox and the file /version, and returns its path. */
export function writeToolImage(parent: string, version: string): string {
  const rootfs = `${parent}/${version}/rootfs`;
  mkdirSync(rootfs, { recursive: true });
  copyFileSync(findProgram("busybox") ?? "", `${rootfs}/busybox`);
  writeFileSync(`${rootfs}/version`, version);
  return writeImageArchive(`${parent}/${version}`, { "example.com/tool:1": ["/busybox", "sleep", "1d"] });
}

// An image for tests that move a tag.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { findProgram } from "@lenj/base/programs";

/** Writes an archive of example.com/tool:1, which holds /busybox and the file /version, and returns its path. */
export function writeImageArchive(parent: string, version: string): string {
  const directory = `${parent}/${version}`;
  mkdirSync(directory, { recursive: true });
  copyFileSync(findProgram("busybox") ?? "", `${directory}/busybox`);
  writeFileSync(`${directory}/version`, version);
  execFileSync("tar", ["-cf", "layer.tar", "busybox", "version"], { cwd: directory });
  const rootfs = {
    type: "layers",
    diff_ids: [
      `sha256:${createHash("sha256")
        .update(readFileSync(`${directory}/layer.tar`))
        .digest("hex")}`,
    ],
  };
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  const config = { os: "linux", architecture, config: { Cmd: ["/busybox", "sleep", "1d"] }, rootfs };
  writeFileSync(`${directory}/config.json`, JSON.stringify(config));
  writeFileSync(`${directory}/manifest.json`, '[{"Config": "config.json", "RepoTags": ["example.com/tool:1"], "Layers": ["layer.tar"]}]');
  execFileSync("tar", ["-cf", "image.tar", "manifest.json", "config.json", "layer.tar"], { cwd: directory });
  return `${directory}/image.tar`;
}

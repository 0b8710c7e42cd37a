// Images for tests, in the format of `docker save`.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";

/** Writes `directory`/image.tar, and returns its path. Its images, by name and command, share one layer: what `directory`/rootfs holds. */
export function writeImageArchive(directory: string, commands: Readonly<Record<string, readonly string[]>>): string {
  const tar = (...args: string[]): unknown => execFileSync("tar", ["--owner=0", "--group=0", "-cf", ...args], { cwd: directory });
  tar("layer.tar", "-C", "rootfs", ".");
  const digest = createHash("sha256").update(readFileSync(`${directory}/layer.tar`));
  const rootfs = { type: "layers", diff_ids: [`sha256:${digest.digest("hex")}`] };
  const architecture = process.arch === "x64" ? "amd64" : process.arch;
  const manifest = Object.entries(commands).map(([name, Cmd], index) => {
    writeFileSync(`${directory}/${index}.json`, JSON.stringify({ os: "linux", architecture, config: { Env: ["PATH=/bin"], Cmd }, rootfs }));
    return { Config: `${index}.json`, RepoTags: [name], Layers: ["layer.tar"] };
  });
  writeFileSync(`${directory}/manifest.json`, JSON.stringify(manifest));
  tar("image.tar", "manifest.json", "layer.tar", ...manifest.map(({ Config }) => Config));
  return `${directory}/image.tar`;
}

// Files and directories of the node itself.
import type { Stats } from "node:fs";
import { mkdir, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { hasCode, ignoring } from "@lenj/base";
import type { VolumePlugin } from "../../plugin.js";

const checks: Readonly<Record<string, readonly [(status: Stats) => boolean, string]>> = {
  Directory: [(status) => status.isDirectory(), "a directory"],
  DirectoryOrCreate: [(status) => status.isDirectory(), "a directory"],
  File: [(status) => status.isFile(), "a file"],
  FileOrCreate: [(status) => status.isFile(), "a file"],
  Socket: [(status) => status.isSocket(), "a socket file"],
  CharDevice: [(status) => status.isCharacterDevice(), "a character device"],
  BlockDevice: [(status) => status.isBlockDevice(), "a block device"],
};

export const hostPathPlugin: VolumePlugin = {
  find: () => Promise.resolve(undefined),
  async setUp({ volume }) {
    const { path = "", type } = volume.hostPath ?? {};
    await prepareHostPath(path, type);
    return { path };
  },
};

/** Makes and checks a hostPath as its type says. Resolves with whether it is a block device; rejects in upstream's words. */
export async function prepareHostPath(path: string, type: string | undefined): Promise<boolean> {
  const check = checks[type ?? ""];
  let status = await stat(path).catch(() => undefined);
  if (check === undefined) return status?.isBlockDevice() === true;
  if (status === undefined && type === "DirectoryOrCreate") {
    await makeDirectories(path);
    status = await stat(path);
  } else if (status === undefined && type === "FileOrCreate") {
    // Its directory is not created. Source: makeFile in pkg/volume/hostpath.
    await writeFile(path, "", { flag: "a", mode: 0o644 });
    status = await stat(path);
  }
  if (status === undefined || !check[0](status)) throw new Error(`hostPath type check failed: ${path} is not ${check[1]}`);
  return status.isBlockDevice();
}

/** One level at a time, so that an error names the level that failed. */
async function makeDirectories(path: string): Promise<void> {
  const status = await stat(path).catch(() => undefined);
  if (status?.isDirectory() === false) throw new Error(`mkdir ${path}: not a directory`);
  if (status !== undefined) return;
  await makeDirectories(dirname(path));
  await mkdir(path, { mode: 0o755 }).catch(ignoring(hasCode("EEXIST")));
}

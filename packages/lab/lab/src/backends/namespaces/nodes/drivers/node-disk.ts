// A node's own disk (`lenj up --node-disk`): a file system in a file, which the node's init mounts as the kubelet's directory.
//
// F1. The file has its name only when it is formatted. It takes of the host's disk what was written to it, not its size.
import { closeSync, existsSync, ftruncateSync, openSync } from "node:fs";
import { publishTree } from "@lenj/base/durable";
import { run } from "../../../../host/drivers/run.js";

/** Before each power on. In the kubelet's directory, as node-init.sh has it: snapshots of the lab take that along. */
export async function prepareNodeDisk(directory: string, sizeBytes: number): Promise<void> {
  const file = `${directory}/kubelet/lenj-node.disk`;
  if (existsSync(file)) return;
  // biome-ignore lint/plugin: a draft, which is published below
  const blank = openSync(`${file}.new`, "w", 0o600);
  try {
    ftruncateSync(blank, sizeBytes);
  } finally {
    closeSync(blank);
  }
  await run("mkfs.ext4", ["-q", "-m", "0", `${file}.new`]);
  await publishTree(`${file}.new`, file);
}

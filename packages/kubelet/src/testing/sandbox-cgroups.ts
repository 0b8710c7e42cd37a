// What a node sandbox (sandbox-script.ts) leaves on the machine after its end.
import { readdir, rmdir } from "node:fs/promises";
import { join } from "node:path";

/** Processes of a killed pid namespace leave their cgroups a moment later. */
export async function removeNodeSandboxCgroups(name: string): Promise<void> {
  const entries = await readdir("/sys/fs/cgroup");
  for (const controller of entries.includes("cgroup.controllers") ? [""] : entries) {
    for (let attempt = 0; attempt < 20; attempt += 1) {
      try {
        await removeTree(join("/sys/fs/cgroup", controller, `lenj-${name}`));
        break;
      } catch {
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
    }
  }
}

async function removeTree(folder: string): Promise<void> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => undefined);
  if (entries === undefined) return;
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(folder, entry.name));
  await rmdir(folder);
}

// What a node sandbox (sandbox-script.ts) leaves on the host after its end.
import { readdir, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { eventually } from "@lenj/base/testing";

/** Processes of a killed pid namespace leave their cgroups a moment later. */
export async function removeNodeSandboxCgroups(name: string): Promise<void> {
  const entries = await readdir("/sys/fs/cgroup");
  for (const controller of entries.includes("cgroup.controllers") ? [""] : entries) {
    const cgroup = join("/sys/fs/cgroup", controller, `lenj-${name}`);
    // Best effort: a failure here would hide the test's own.
    await eventually(`${cgroup} to be empty`, () => removeTree(cgroup).then(() => true), 10_000).catch(() => undefined);
  }
}

async function removeTree(directory: string): Promise<void> {
  const entries = await readdir(directory, { withFileTypes: true }).catch(() => undefined);
  if (entries === undefined) return;
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(directory, entry.name));
  await rmdir(directory);
}

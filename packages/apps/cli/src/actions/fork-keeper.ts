// `lenj experiment keep-fork`: a fork that lasts as long as the IPC channel from the command that uses it.
//
// Owns:  the fork, and a snapshot of the original until the fork has its own.
// K1. It runs in a session of its own, so it finishes its step and removes both, however that command ends.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@lenj/base";
import { makeDirectory } from "@lenj/base/durable";
import { createScratchFork } from "@lenj/lab/backends";
import { type Lab, readOwnLab, removeOwnTree, tryRun, withLabLock } from "@lenj/lab/drivers";

/** The response to each message, which requests the fork as it was at first. */
export type KeeperResponse = { readonly state: string } | { readonly error: string };

export async function keepFork(origin: string): Promise<void> {
  if (!process.connected) return;
  const released = once(process, "disconnect");
  // A closing terminal or a cancelled job signals every process.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.connected && process.disconnect());
  const lab = readOwnLab(origin);
  const snapshot = `lenj-fork-${randomUUID().slice(0, 8)}`;
  const state = mkdtempSync(join(tmpdir(), "lenj-fork-"));
  let created: Promise<void> | undefined;
  let step: Promise<unknown> = Promise.resolve();
  const rewind = async (): Promise<KeeperResponse> => {
    await (created ??= create(lab, snapshot, state));
    if (process.connected) await lenj(state, "rewind", snapshot);
    return { state };
  };
  process.on("message", () => {
    step = rewind()
      .catch((error: unknown) => ({ error: messageOf(error) }))
      .then((response) => process.send?.(response, () => {}));
  });
  await released;
  await step;
  await lenj(state, "down", "--purge");
  removeOwnTree(state);
}

async function create(lab: Lab, snapshot: string, state: string): Promise<void> {
  const origin = lab.paths.state;
  await lenj(origin, "snapshot", "save", snapshot);
  try {
    await withLabLock(origin, () => createScratchFork(lab, snapshot, state));
  } finally {
    await lenj(origin, "snapshot", "remove", snapshot);
  }
  // It would be downloaded again.
  if (!existsSync(`${origin}/bin/kubectl`)) return;
  makeDirectory(`${state}/bin`);
  symlinkSync(`${origin}/bin/kubectl`, `${state}/bin/kubectl`);
}

async function lenj(state: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await tryRun(process.execPath, [process.argv[1] ?? "", "--state", state, ...args]);
  if (code !== 0) throw new Error(stderr.replace(/^lenj: /, "").trim() || `\`lenj ${args.join(" ")}\` failed`);
}

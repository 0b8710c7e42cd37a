// `lenj experiment keep-fork`: a fork that lasts as long as the IPC channel from the command that uses it.
//
// Owns:  the fork with its template, and a snapshot of the original until the fork exists.
// K1. It runs in a session of its own, so it finishes its step and removes both, however that command ends.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "@lenj/base";
import { makeDirectory } from "@lenj/base/durable";
import { createScratchFork, removeNamespaces, rewindScratchFork, type ScratchFork } from "@lenj/lab/backends";
import { findLab, type Lab, readOwnLab, removeOwnTree, tryRun, withLabLock } from "@lenj/lab/drivers";
import { launcherOf } from "../launchers/choose.js";
import { backendOf } from "../up-options.js";

/** The response to each message, which requests the fork as it was at first. */
export type KeeperResponse = { readonly state: string } | { readonly error: string };

export async function keepFork(origin: string): Promise<void> {
  if (!process.connected) return;
  const released = once(process, "disconnect");
  // A closing terminal or a cancelled job signals every process.
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.connected && process.disconnect());
  const lab = readOwnLab(origin);
  const snapshot = `lenj-fork-${randomUUID().slice(0, 8)}`;
  const directory = mkdtempSync(join(tmpdir(), "lenj-fork-"));
  const fork = { state: join(directory, "lab"), template: join(directory, "template") };
  const { state } = fork;
  let created: Promise<void> | undefined;
  let step: Promise<unknown> = Promise.resolve();
  const rewind = async (): Promise<KeeperResponse> => {
    if (created === undefined) created = create(lab, snapshot, fork);
    else await created.then(() => halt(state)).then(() => rewindScratchFork(fork));
    await created;
    if (process.connected) await lenj(state, ["up"], lab.config.hasEgress ? {} : { LENJ_EGRESS: "off" });
    return { state };
  };
  process.on("message", () => {
    step = rewind()
      .catch((error: unknown) => ({ error: messageOf(error) }))
      .then((response) => process.send?.(response, () => {}));
  });
  await released;
  await step;
  await halt(state);
  await lenj(state, ["down", "--purge"]);
  removeOwnTree(directory);
}

/** Nothing of it is kept, so its processes need not stop in order. */
async function halt(state: string): Promise<void> {
  const fork = findLab(state);
  if (fork === undefined) return;
  const backend = backendOf(fork.config);
  await withLabLock(state, async () => {
    if (backend === "namespaces") await removeNamespaces(fork);
    await (await launcherOf(backend)).stop(fork, false);
  });
}

async function create(lab: Lab, snapshot: string, fork: ScratchFork): Promise<void> {
  const origin = lab.paths.state;
  await lenj(origin, ["snapshot", "save", snapshot]);
  try {
    await withLabLock(origin, () => createScratchFork(lab, snapshot, fork));
  } finally {
    await lenj(origin, ["snapshot", "remove", snapshot]);
  }
  // It would be downloaded again.
  if (!existsSync(`${origin}/bin/kubectl`)) return;
  makeDirectory(`${fork.state}/bin`);
  symlinkSync(`${origin}/bin/kubectl`, `${fork.state}/bin/kubectl`);
}

async function lenj(state: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<void> {
  const { code, stderr } = await tryRun(process.execPath, [process.argv[1] ?? "", "--state", state, ...args], {
    env: { ...process.env, ...variables },
  });
  if (code !== 0) throw new Error(stderr.replace(/^lenj: /, "").trim() || `\`lenj ${args.join(" ")}\` failed`);
}

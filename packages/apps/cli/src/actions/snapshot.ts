// `lenj snapshot`, `lenj rewind` and `lenj fork`: going back in time, and going on from there twice.

import { existsSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { withAccessOf } from "@lenj/lab";
import {
  checkSnapshotFiles,
  forkState,
  hasLostLayers,
  listSnapshots,
  readFacts,
  removeSnapshot,
  rewindContainers,
  rewindState,
  snapshotDirectory,
} from "@lenj/lab/backends";
import { type Lab, labIdentity, labPaths, readOwnLab, withLab, withLabLock } from "@lenj/lab/drivers";
import { formatTable } from "@lenj/lab-commands/table";
import { startProgress } from "../drivers/follow-start.js";
import { launcherOf } from "../launchers/choose.js";
import { backendOf, checkUnchanged } from "../up-options.js";
import { down } from "./down.js";
import { checkSettingFiles, readSwitches, up } from "./up.js";

interface StateOption {
  readonly state: string;
}

const say = (text: string): void => void process.stdout.write(`${text}\n`);

export async function save(name: string, { state }: StateOption): Promise<void> {
  const lab = readOwnLab(state);
  const backend = backendOf(lab.config);
  await withLab(lab, (client) => {
    say("Saving the store and the volumes; pods are paused meanwhile (some seconds)");
    return client.saveSnapshot(name);
  });
  noteSharedFiles(lab, "The snapshot does not hold");
  const orFork = backend === "compose" ? "" : `, or create another lab from it with \`lenj fork ${name} --state DIRECTORY\``;
  say(`Saved. Go back to it with \`lenj rewind ${name}\`${orFork}`);
}

/** The host's own files are never the lab's to save or restore. */
function noteSharedFiles({ config }: Lab, subject: string): void {
  if (backendOf(config) !== "namespaces") return;
  const mounted = [...new Set(config.mounts?.filter(({ readOnly }) => !readOnly).map(({ hostPath }) => hostPath))];
  const shared = config.isolateNodes ? mounted : ["the host's directories"];
  if (shared.length > 0) say(`${subject} the files in ${shared.join(", ")}, which nodes share with the host`);
}

export async function list({ state }: StateOption): Promise<void> {
  const { paths } = readOwnLab(state);
  const snapshots = listSnapshots(paths);
  for (const snapshot of snapshots)
    await checkSnapshotFiles(paths, snapshot.name).catch((error: Error) => Object.assign(snapshot, { problem: error.message }));
  process.stdout.write(
    snapshots.length === 0
      ? "No snapshots: make one with `lenj snapshot save NAME`\n"
      : formatTable(
          ["SNAPSHOT", "SAVED"],
          snapshots.map(({ name, savedAt, problem }) => [name, problem === undefined ? savedAt : "damaged"]),
        ),
  );
  for (const { problem } of snapshots) if (problem !== undefined) process.stderr.write(`Warning: ${problem}\n`);
}

export function remove(name: string, { state }: StateOption): void {
  removeSnapshot(readOwnLab(state).paths, name);
}

/** The lab is down in between: what ran in its pods starts anew. */
export async function rewind(name: string, { state }: StateOption): Promise<void> {
  const lab = readOwnLab(state);
  if (backendOf(lab.config) !== "compose")
    return await up({ state, prepare: () => rewindStopping(name, state), isEgressSuspended: !lab.config.hasEgress });
  // Its containers are kept, with their environment.
  if (readSwitches().isEgressOff) checkUnchanged({ egress: false }, lab.config);
  const progress = startProgress();
  await withLabLock(state, async () => {
    await checkSettings(lab, name);
    say(`Going back to ${name}`);
    await rewindContainers(lab, name);
  });
  await (await launcherOf("compose")).waitUntilReady(lab, progress, {});
}

async function rewindStopping(name: string, state: string): Promise<void> {
  const lab = readOwnLab(state);
  await checkSettings(lab, name); // A failure leaves the lab running.
  const { isPullThroughOff } = readSwitches();
  say(`Going back to ${name}`);
  await rewindState(lab, name, () => down({ state, purge: false }));
  noteMissingImages(lab, name);
  noteSharedFiles(lab, "A rewind does not restore");
  const restored = changedSettings(lab.config, readOwnLab(state).config).filter((key) => !isPullThroughOff || key !== "pull through");
  if (restored.length > 0) say(`These settings are the snapshot's again: ${restored.join(", ")}`);
}

async function checkSettings({ paths }: Lab, name: string): Promise<void> {
  await checkSettingFiles(readFacts(paths, name).config, paths.state).catch((cause: Error) => {
    // The error adds advice to its own cause, and that advice is about the current settings.
    const problem = cause.cause instanceof Error ? cause.cause.message : cause.message;
    throw new Error(`Cannot use snapshot ${name}, whose settings name files outside it. Restore them first. ${problem}`, { cause });
  });
}

/** A snapshot may have none, and the user may have deleted damaged ones. */
function noteMissingImages({ paths }: Lab, name: string): void {
  if (existsSync(`${paths.state}/registry`) && !existsSync(`${snapshotDirectory(paths, name)}/registry`))
    say("The snapshot has no images, so pods that pull one get the lab's current tags");
  if (hasLostLayers(`${snapshotDirectory(paths, name)}/hosts`, paths.hosts))
    say(`Layers of the snapshot's images are missing in ${paths.hosts}/images, so some pods get what their tags name in the registry`);
}

/** Where the key of lab.json does not resemble the flag. */
const settingNames: Readonly<Record<string, string>> = { published: "publish", isCompact: "compact" };

function changedSettings(before: object, after: object): string[] {
  const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((key) => !isDeepStrictEqual(old.get(key), now.get(key)))
    .map((key) => settingNames[key] ?? key.replace(/(Seconds|Bytes)$/, "").replace(/[A-Z]+/g, (capitals) => ` ${capitals.toLowerCase()}`));
}

export async function fork(name: string, { state, target }: StateOption & { readonly target: string }): Promise<void> {
  // Two forks in opposite directions must take the locks in the same order.
  const [first = "", second = ""] = [state, target].map((path) => labPaths(path).state).sort();
  const origin = await withLabLock(first, () => withLabLock(second, () => copyLab(name, state, target)));
  await up({ state: target, isEgressSuspended: !origin.config.hasEgress });
}

/** Returns the original. */
async function copyLab(name: string, state: string, target: string): Promise<Lab> {
  const origin = readOwnLab(state);
  if (backendOf(origin.config) === "compose")
    throw new Error("Cannot fork a Compose lab: Docker can run only one at a time. Use `lenj rewind`.");
  // A failure leaves no half-made lab.
  const { isPullThroughOff } = readSwitches();
  await checkSettings(origin, name);
  say(`Making a lab of ${name} in ${target}`);
  for (const flag of await forkState(origin, name, { id: labIdentity(target), paths: labPaths(target) }))
    say(`The fork writes its own file: ${flag}`);
  noteMissingImages(origin, name);
  noteSharedFiles(readOwnLab(target), "Both labs write to");
  const { id, ports } = origin.config;
  const differing = changedSettings(origin.config, {
    ...withAccessOf(origin.config, readFacts(origin.paths, name).config),
    id,
    ports,
  }).filter((key) => !isPullThroughOff || key !== "pull through");
  if (differing.length > 0) say(`These settings are the snapshot's, not the lab's: ${differing.join(", ")}`);
  return origin;
}

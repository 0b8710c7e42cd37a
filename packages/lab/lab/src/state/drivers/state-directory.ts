// Which files in a state directory are Lenj's. The directory may be the user's own, with other files in it.
//
// D1. A new lab starts only where none of Lenj's names is taken, and writes lab.json first. So beside a lab.json these names are Lenj's.
// D2. Nothing else is removed or overwritten. lab.json goes last, so an interrupted purge can be repeated.
// D3. Neither git nor other users see Lenj's files, whatever the directory's own mode is.

import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, lstatSync, readdirSync, rmdirSync, rmSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { attempt, coded } from "@lenj/base";
import { makeDirectory, removeDurably } from "@lenj/base/durable";
import { asLabRoot } from "../../host/drivers/user-namespace.js";
import { quoteIfNeeded } from "../../text/shell.js";
import { ignoreInGit } from "./git-ignore.js";

/** In a scratch fork. A `lenj` command of an attempt removes it, because such a command can change anything. */
export const untouchedMark = ".lenj-untouched";

/** Each is written under its name with ".tmp" first. */
const ownFiles = [
  ...["kubeconfig", "world.pid", ".lenj-tmpdir", "store-founded", "store-revision", untouchedMark],
  ...["lab", ".lenj-lab", "faults", "machines", "merged-kubeconfig", "lenj-learn", "lenj-owned"].map((name) => `${name}.json`),
];
const ownEntries = [
  ...["pki", "kubeconfigs", "registry", "component-output", "hosts", "hosts.rewound", "hosts.before", "forwarding-was-off", "resolv.conf"],
  ...ownFiles.flatMap((name) => [name, `${name}.tmp`]),
];
const ownLog =
  /^(supervisor|events|images|egress|machines|ingress|fake-nodes|node-autoscaler|chaos-mesh|provisioner|(store|apiserver|balancer|scheduler|controller-manager|dns)-\d+|.+_(kubelet|runtime|proxy|routes|pressure))\.log(\.1)?$/;

/** The settings that Lenj last wrote to lab.json. */
export const labFileCopy = ".lenj-lab.json";

export const isOwnLog = (name: string): boolean => ownLog.test(name);

/** Projects often have directories of these names, so Lenj owns only certain entries in them. */
const sharedDirectories: Readonly<Record<string, (name: string, path: string) => boolean>> = {
  logs: isOwnLog,
  bin: (name) => /^(kubectl(\.tmp)?|carrier|\.lenj-download-\w{6})$/.test(name),
  runs: (name) => isSavedRun(name.replace(/\.tmp$/, "")),
  snapshots: (name, path) => isSnapshot(path) || name.startsWith(unfinishedSnapshot),
  cni: () => false,
};

/** Lenj's entries of the shared directories, as patterns of git. */
const sharedPatterns = [
  ...[
    "logs/*.log",
    "logs/*.log.1",
    "bin/kubectl",
    "bin/kubectl.tmp",
    "bin/carrier",
    "bin/.lenj-*",
    "runs/*.lenj-run*",
    "snapshots/.lenj-*",
  ],
  ...["snapshot.json", "files.json", "store.db*", "claims.tar", "hosts", "registry"].map((name) => `snapshots/*/${name}`),
];

/** A run that `lenj experiment run` saved by itself. A file that the user renames is the user's. */
export const isSavedRun = (name: string): boolean => /^\d{8}T\d{9}-\d+\.lenj-run$/.test(name);

/** Also one that has lost a file. */
export const isSnapshot = (path: string): boolean => {
  const found = namesIn(path).filter((name) => ["snapshot.json", "store.db", "hosts", "claims.tar"].includes(name));
  return found.length >= 2 && (found.includes("snapshot.json") || found.includes("store.db"));
};

export const hasStoreData = (state: string): boolean => existsSync(`${state}/hosts/store-1/member`) && existsSync(`${state}/pki/etcd`);

/** Where a snapshot is written until it is complete. No snapshot can have this name. */
export const unfinishedSnapshot = ".lenj-unfinished";

/** Where a fork is written, in its own state directory, until it is complete. */
export const unfinishedFork = ".lenj-unfinished-fork";

function ownPaths(state: string): string[] {
  return [
    ...Object.entries(sharedDirectories).flatMap(([directory, isOwn]) =>
      namesIn(`${state}/${directory}`)
        .filter((name) => isOwn(name, `${state}/${directory}/${name}`))
        .map((name) => `${directory}/${name}`),
    ),
    ...namesIn(state).filter((name) => ownEntries.includes(name) || name === unfinishedFork),
  ];
}

/** D3. Called at each start and stop. What is created later gets its mode from its writer. */
export function protectStateDirectory(state: string): void {
  const own = ownPaths(state);
  const isKnown = (name: string): boolean =>
    name === ".gitignore" ||
    own.includes(name) ||
    (name in sharedDirectories && namesIn(`${state}/${name}`).every((one) => own.includes(`${name}/${one}`)));
  // In a project's directory, "*" would also hide the files that the user adds later.
  const isDedicated = basename(state) === ".lenj" || (namesIn(state).every(isKnown) && !`${process.cwd()}/`.startsWith(`${state}/`));
  ignoreInGit(state, isDedicated ? ["*"] : [...ownEntries, unfinishedFork, ...sharedPatterns].map((pattern) => `/${pattern}`));
  // resolv.conf is mounted on nodes, and pods copy it.
  for (const path of own.filter((name) => name !== "resolv.conf").map((name) => `${state}/${name}`)) {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    // Some file systems have no modes.
    if (stats !== undefined && !stats.isSymbolicLink() && (stats.mode & 0o077) !== 0) attempt(() => chmodSync(path, stats.mode & 0o700));
  }
}

/** Throws Error unless a new lab can be kept in `state`, an absolute path without symbolic links. Writes nothing. */
export function checkNewStateDirectory(state: string): void {
  const refuse = (reason: string): never => {
    throw new Error(
      coded(
        "state-directory-not-empty",
        `Cannot create a lab in ${state}: ${reason}. Choose another directory with --state.${describeRemains(state)}`,
      ),
    );
  };
  // Nodes mount their own directories over these, and their processes would not find the lab's files.
  const hidden = /^\/(run|var\/log|sys|proc)(\/|$)/.exec(state)?.[1];
  if (hidden !== undefined) refuse(`nodes cannot see the host's /${hidden}`);
  if (/\p{Cc}/u.test(state)) refuse("the path contains a control character");
  if (lstatSync(state, { throwIfNoEntry: false })?.isDirectory() === false) refuse("it is not a directory");
  if (existsSync(`${state}/${unfinishedFork}`))
    throw new Error(`A fork into ${state} was interrupted. Repeat \`lenj fork\`, or remove what it left with \`lenj down --purge\`.`);
  const taken = ownPaths(state);
  if (taken.length > 0) refuse(`the lab would overwrite ${taken.join(", ")}`);
}

/** What `rm -rf` leaves of a rootless lab: files of subordinate IDs, without the lab.json that proves them Lenj's. Empty if there are none. */
export function describeRemains(state: string): string {
  const hosts = [`${state}/hosts`, ...namesIn(`${state}/snapshots`).map((name) => `${state}/snapshots/${name}/hosts`)];
  const remains = hosts.filter((path) => namesIn(path).some((name) => /^(node-\d+|volumes|images)$/.test(name)));
  if (remains.length === 0) return "";
  // A lab that was running writes some logs again.
  const logs = ownPaths(state).flatMap((path) => (path.startsWith("logs/") ? `${state}/${path}` : []));
  const command = `unshare --map-auto --map-root-user rm -rf ${[...logs, ...remains].map(quoteIfNeeded).join(" ")}`;
  return `\nIf these are the remains of a deleted lab, remove them as root, or with: ${command}`;
}

/** Creates the directory of a new lab. Returns a function that removes whatever this call and the lab have created. */
export function createStateDirectory(state: string): () => void {
  checkNewStateDirectory(state);
  const before = namesIn(state);
  let first: string | undefined;
  for (let path = state; !existsSync(path) && path !== first; path = dirname(path)) first = path;
  makeDirectory(state);
  return () => {
    removeOwnPaths(state, before);
    for (let path = state; first !== undefined && path.startsWith(first); path = dirname(path)) removeIfEmpty(path);
  };
}

/** Removes a stopped lab's files, and its directory if nothing else is in it. Returns the names that remain. */
export function purgeStateDirectory(state: string): string[] {
  removeOwnPaths(state, []);
  if (resolve(state) !== process.cwd()) removeIfEmpty(state);
  return namesIn(state);
}

function removeOwnPaths(state: string, kept: readonly string[]): void {
  for (const path of ownPaths(state)) if (path !== "lab.json") removeOwnTree(`${state}/${path}`);
  for (const directory of Object.keys(sharedDirectories)) if (!kept.includes(directory)) removeIfEmpty(`${state}/${directory}`);
  ignoreInGit(state, []);
  removeDurably(`${state}/lab.json`);
}

/** Images and overlay work directories contain directories that their owner can neither read nor write, and files of subordinate IDs. */
export function removeOwnTree(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    if (process.platform === "linux") spawnSync(...asLabRoot(["rm", "-rf", "--one-file-system", "--", path]));
    unlock(Buffer.from(path));
    rmSync(path, { recursive: true, force: true });
  }
}

function unlock(path: Buffer): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  chmodSync(path, 0o700);
  for (const name of readdirSync(path, "buffer")) unlock(Buffer.concat([path, Buffer.from("/"), name]));
}

function removeIfEmpty(directory: string): void {
  attempt(() => rmdirSync(directory)); // It has other files, is a mount point, or is gone.
}

export function namesIn(directory: string): string[] {
  return attempt(() => readdirSync(directory).sort()) ?? [];
}

// The state folder of a lab: where everything is, and the configuration that outlives its processes.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { accessSync, constants, existsSync, mkdirSync, readFileSync, realpathSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { attempt } from "@lenj/base";
import { makeDirectory, removeDurably, writeDurably } from "@lenj/base/durable";
import { quoteIfNeeded } from "../../text/shell.js";
import type { LabConfig, LabPaths } from "../../topology/config.js";
import { findConfigProblem } from "../../topology/config-problem.js";
import { migrateConfig } from "../migrate-config.js";
import { DamagedLabError, guessConfig, hasLabFiles } from "./damaged-lab.js";
import { findOriginal } from "./known-labs.js";
import { hasStoreData, labFileCopy, protectStateDirectory, untouchedMark } from "./state-directory.js";

export interface Lab {
  readonly config: LabConfig;
  readonly paths: LabPaths;
}

/** The lab's identity follows from where its state is, so that every command finds it again, also after a crash. */
export function labIdentity(state: string): string {
  return createHash("sha256").update(realPathOf(state)).digest("hex").slice(0, 10);
}

/** The same before and after the directory is created. */
function realPathOf(path: string): string {
  const absolute = resolve(path);
  // A drive of Windows may not exist.
  if (dirname(absolute) === absolute) return absolute;
  return existsSync(absolute) ? realpathSync(absolute) : join(realPathOf(dirname(absolute)), basename(absolute));
}

export function labPaths(state: string): LabPaths {
  const real = realPathOf(state);
  return {
    state: real,
    pki: `${real}/pki`,
    logs: `${real}/logs`,
    hosts: `${real}/hosts`,
    kubeconfigs: `${real}/kubeconfigs`,
    // The user's id would differ inside a user namespace.
    sockets: `${temporaryDirectoryOf(real)}/lenj-${labIdentity(state)}`,
  };
}

/** That of the lab's last start: another shell may have another TMPDIR. */
function temporaryDirectoryOf(state: string): string {
  const recorded = attempt(() => readFileSync(`${state}/.lenj-tmpdir`, "utf8"));
  return recorded !== undefined && existsSync(recorded) ? recorded : usableTemporaryDirectory();
}

/** The kernel cuts the path of a socket off after 103 bytes on macOS, and a lab appends 29. */
const temporaryPathBytesMax = 74;

function usableTemporaryDirectory(): string {
  const given = resolve(tmpdir());
  const isUsable = Buffer.byteLength(given) <= temporaryPathBytesMax && attempt(() => accessSync(given, constants.W_OK) ?? true);
  return isUsable || process.platform === "win32" ? given : "/tmp";
}

/** For a lab that is about to start: protects its files, and places its sockets in this process's temporary directory. */
export function prepareToStart({ config, paths }: Lab): Lab {
  writeDurably(`${paths.state}/.lenj-tmpdir`, usableTemporaryDirectory());
  for (const directory of [paths.hosts, paths.logs, `${paths.state}/registry`]) makeDirectory(directory);
  protectStateDirectory(paths.state);
  return { config, paths: labPaths(paths.state) };
}

/** Names the state directory of a lab that this process must leave alone, because it was started for an attempt on a fork of that lab. */
export const forkOriginVariable = "LENJ_FORK_ORIGIN";
const forkOrigin = process.env[forkOriginVariable];

/** The lab in a state directory, if there is one. Throws DamagedLabError, or Error for a lab.json that is not Lenj's. */
export function findLab(state: string): Lab | undefined {
  const paths = labPaths(state);
  if (paths.state === forkOrigin)
    throw new Error(
      `Cannot use the lab in ${forkOrigin}: this command belongs to an attempt on its fork. Name no lab or cluster: LENJ_STATE and KUBECONFIG select the fork.`,
    );
  if (forkOrigin !== undefined && existsSync(`${paths.state}/${untouchedMark}`)) removeDurably(`${paths.state}/${untouchedMark}`);
  const file = `${paths.state}/lab.json`;
  const damaged = (problem: string): Error =>
    new DamagedLabError({ config: readCopy(paths) ?? guessConfig(labIdentity(state), paths), paths }, problem);
  if (!existsSync(file)) {
    if (hasStoreData(paths.state)) throw damaged("is missing");
    return undefined;
  }
  const text = readFileSync(file, "utf8");
  const config = parseLabConfig(text);
  const problem = config && findConfigProblem({ ...config });
  if (problem !== undefined) throw damaged(`is invalid: ${problem}`);
  if (config !== undefined) return { config: withOwnIdentity(config, paths), paths };
  if (hasLabFiles(paths.state)) throw damaged(text === "" ? "is empty" : "is damaged");
  throw new Error(`${file} is damaged or was not written by Lenj. Remove it, or choose another directory with --state.`);
}

function readCopy(paths: LabPaths): LabConfig | undefined {
  const file = `${paths.state}/${labFileCopy}`;
  const config = existsSync(file) ? parseLabConfig(readFileSync(file, "utf8")) : undefined;
  return config === undefined || findConfigProblem({ ...config }) !== undefined ? undefined : withOwnIdentity(config, paths);
}

/** A copy of a state directory has the ID and the process of the original, which it must not stop or delete. */
function withOwnIdentity(config: LabConfig, { state }: LabPaths): LabConfig {
  const id = labIdentity(state);
  const original = config.id === id ? undefined : findOriginal(config.id, state);
  if (original === undefined) return config;
  if (config.containers === undefined) return { ...config, id };
  throw new Error(`${state} is a copy of the Compose lab in ${original}, and names its volumes. Use that lab, or delete the copy by hand.`);
}

/** For stopping and purging: the same, but with saved or guessed settings if lab.json is damaged. */
export function findLabToStop(state: string): Lab | undefined {
  try {
    return findLab(state);
  } catch (error) {
    if (error instanceof DamagedLabError) return error.lab;
    throw error;
  }
}

function parseLabConfig(text: string): LabConfig | undefined {
  return attempt(() => {
    const config = JSON.parse(text.replace(/^\uFEFF/, "")) as LabConfig;
    const isOwn = /^[0-9a-f]{10}$/.test(config.id) || (typeof config.id === "string" && Array.isArray(config.ports.stores));
    return isOwn ? migrateConfig(config) : undefined;
  });
}

/** The lab in a state directory. Throws Error when there is none. */
export function readLab(state: string): Lab {
  const lab = findLab(state);
  if (lab === undefined) throw new Error(`No lab in ${labPaths(state).state}: start one with \`lenj up\``);
  return lab;
}

/** `lenj up` alone would create another lab, unless the state is in the working directory. */
export function describeStopped(state: string): string {
  const lab = attempt(() => findLab(state));
  const hasLostSockets = lab !== undefined && process.platform !== "win32" && !existsSync(lab.paths.sockets) && readLabPid(lab);
  const finding = hasLostSockets ? "is running, but has no sockets in its TMPDIR: restart" : "is not running: start";
  return `The lab in ${state} ${finding} it with \`${commandFor(state)} up\``;
}

/** What the user must type, in this directory and shell, to address this lab and no other. */
export const commandFor = (state: string): string =>
  realPathOf(process.env["LENJ_STATE"] || ".lenj") === state ? "lenj" : `lenj --state ${quoteIfNeeded(state)}`;

/** The value for $KUBECONFIG. That is a list separated by colons, so a path with a colon gets a link, which lasts until `lenj down`. */
export function kubeconfigVariableOf({ state, sockets }: LabPaths): string {
  if (!state.includes(delimiter)) return `${state}/kubeconfig`;
  mkdirSync(sockets, { recursive: true, mode: 0o700 });
  if (!existsSync(`${sockets}/kubeconfig`)) symlinkSync(`${state}/kubeconfig`, `${sockets}/kubeconfig`);
  return `${sockets}/kubeconfig`;
}

/** The same for who needs the whole lab. Throws Error where the folder has a node of another machine's. */
export function readOwnLab(state: string): Lab {
  const lab = readLab(state);
  if (lab.config.member === undefined) return lab;
  const { name, lab: home } = lab.config.member;
  throw new Error(`${lab.paths.state} has only the node ${name}: do this on the host of its lab, ${home.address}`);
}

export function writeLab(lab: Lab): void {
  makeDirectory(lab.paths.state);
  // `docker compose up` writes its lab's file again at each start.
  for (const name of lab.config.id === "deploy" ? ["lab.json"] : ["lab.json", labFileCopy])
    writeDurably(`${lab.paths.state}/${name}`, `${JSON.stringify(lab.config, null, 2)}\n`);
}

/** Changes a part of what is kept, whatever others have written of the rest meanwhile. */
export function updateLab(paths: LabPaths, change: Partial<LabConfig>): void {
  writeLab({ config: { ...readLab(paths.state).config, ...change }, paths });
}

/** The host's PID of the process that holds the lab's namespaces, or of a process lab's supervisor; undefined when none is alive. */
export function readLabPid(lab: Lab): number | undefined {
  const file = `${lab.paths.state}/world.pid`;
  if (!existsSync(file)) return undefined;
  const pid = Number(readFileSync(file, "utf8"));
  return attempt(() => {
    // Windows shows no command lines, so callers there also check the lab's socket.
    if (process.platform === "win32") return pid > 0 && process.kill(pid, 0) ? pid : undefined;
    // A recycled pid belongs to somebody else: only a command line with the lab's name is ours.
    return commandLineOf(pid).includes(labMark(lab.config.id)) ? pid : undefined;
  });
}

const commandLineOf = (pid: number): string =>
  process.platform === "linux"
    ? readFileSync(`/proc/${pid}/cmdline`, "utf8")
    : execFileSync("/bin/ps", ["-ww", "-o", "args=", "-p", String(pid)], { encoding: "utf8", stdio: "pipe" });

export function writeLabPid(lab: Lab, pid: number): void {
  // After a power cut, the file shows that the lab did not stop in order.
  writeDurably(`${lab.paths.state}/world.pid`, String(pid));
}

/** Stands in the command line of the process that holds the lab's namespaces. */
export const labMark = (id: string): string => `lenj-world-${id}`;

/** Throws Error for a lab whose processes `lenj` does not start. */
export function refuseContainers({ config, paths }: Lab, instead: string): void {
  if (config.containers !== undefined) throw new Error(`The lab in ${paths.state} is a Compose lab: use \`${instead}\``);
}

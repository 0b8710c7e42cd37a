// Real processes in tests and benchmarks.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { freePort } from "./free-port.js";

/** Appends its output to `logFile`. */
export function spawnLogged(logFile: string, [program = "", ...args]: readonly string[]): ChildProcess {
  const log = openSync(logFile, "a");
  return spawn(program, args, { stdio: ["ignore", log, log] });
}

/** Ends a child, unless it has ended, and waits for that. */
export async function stop(child: ChildProcess | undefined, signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
  if (child?.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  child.kill(signal);
  await once(child, "exit");
}

export interface MemberAddress {
  readonly name: string;
  readonly clientURL: string;
  readonly peerURL: string;
}

/** The flags of a member of a store or of etcd. `members` are those of the initial cluster. */
export const memberFlags = (member: MemberAddress, dataDir: string, members: readonly MemberAddress[] = [member]): string[] => [
  ...[`--name=${member.name}`, `--data-dir=${dataDir}`, `--listen-client-urls=${member.clientURL}`],
  ...[`--advertise-client-urls=${member.clientURL}`, `--initial-advertise-peer-urls=${member.peerURL}`],
  `--initial-cluster=${members.map(({ name, peerURL }) => `${name}=${peerURL}`).join()}`,
  `--listen-peer-urls=${member.peerURL}`,
];

export async function freeMemberAddress(name: string, scheme = "http"): Promise<MemberAddress> {
  return { name, clientURL: `${scheme}://127.0.0.1:${await freePort()}`, peerURL: `${scheme}://127.0.0.1:${await freePort()}` };
}

// Kills what a command on the host has started, even if this process is killed first.
//
// G1. The command leads a session. On Linux all of that is killed, because tools such as `timeout` leave the process group.
// G2. The guard is released once the session is empty, because its ID may then be used again.
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { attempt } from "@lenj/base";

const pollMs = 200;

/** After the name, a stat file has the state, the parent, the process group and the session. */
const guardScript = `read -r _ && exit
kill -9 -$0
for file in /proc/[0-9]*/stat; do
  read -r line < "$file" && set -- \${line##*) } && [ "$4" = "$0" ] && kill -9 "-$3"
done`;

function hasMembers(session: number): boolean {
  const sessionOf = (pid: string): string | undefined =>
    attempt(() => readFileSync(`/proc/${pid}/stat`, "latin1").split(") ").at(-1)?.split(" ")[3]);
  const isMember = (entry: string): boolean => /^\d+$/.test(entry) && sessionOf(entry) === String(session);
  return attempt(() => process.kill(-session, 0)) ?? attempt(() => readdirSync("/proc").some(isMember)) ?? false;
}

/** Returns a function that kills the session now. */
export function guardSession(session: number, leader: ChildProcess): () => void {
  const shell = spawn("sh", ["-c", guardScript, String(session)], { detached: true, stdio: ["pipe", "ignore", "ignore"] });
  for (const emitter of [shell, shell.stdin]) emitter.on("error", () => {}); // The command runs unguarded.
  shell.unref();
  (shell.stdin as Socket).unref();
  const release = (): void => {
    if (hasMembers(session)) setTimeout(release, pollMs).unref();
    else shell.stdin.end("\n");
  };
  leader.once("exit", release);
  return () => void shell.stdin.end();
}

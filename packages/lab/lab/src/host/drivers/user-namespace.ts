// The user namespace in which an ordinary user is root. It has the user's subordinate IDs if the host grants any, and otherwise one ID.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { userInfo } from "node:os";
import { attempt, type IDCounts } from "@lenj/base";
import { countIDs, planIDMap } from "../subordinate-ids.js";

export const isRoot = (): boolean => process.getuid?.() === 0;

/** Empty if the file is missing or unreadable. */
export function readSystemFile(path: string): string {
  return attempt(() => readFileSync(path, "utf8")) ?? "";
}

/** True also inside a rootless lab, where the user ID is 0. */
export const isRootless = (): boolean => !isRoot() || !/^$|^\s*0\s+0\s+4294967295\s*$/.test(readSystemFile("/proc/self/uid_map"));

/** A helper outside the new namespace writes its maps. `unshare --map-users` does the same, but only since util-linux 2.38. */
const mapScript = `outer=$(readlink /proc/$$/ns/user)
(
  while now=$(readlink /proc/$$/ns/user) || exit; [ "$now" = "$outer" ]; do sleep 0.01; done
  newgidmap $$ $2 && newuidmap $$ $1 || kill $$
) &
shift 2
exec unshare --user sh -c 'until read -r map < /proc/self/uid_map; do sleep 0.01; done; exec "$@"' lenj-map "$@"`;

export type SubordinateIDs =
  | { readonly state: "mapped"; readonly prefix: readonly string[]; readonly counts: IDCounts }
  | { readonly state: "no-range" }
  | { readonly state: "failed"; readonly error: string };

/** Tries to map the user's ranges. */
export function probeSubordinateIDs(): SubordinateIDs {
  const [uids, gids] = readIDMaps();
  if (uids === undefined || gids === undefined) return { state: "no-range" };
  const args = ["-c", mapScript, "lenj-map", uids, gids];
  const { status, stderr, error } = spawnSync("sh", [...args, "true"], { encoding: "utf8" });
  if (status !== 0) return { state: "failed", error: error?.message ?? stderr };
  return { state: "mapped", prefix: ["sh", ...args], counts: { users: countIDs(uids), groups: countIDs(gids) } };
}

function readIDMaps(): (string | undefined)[] {
  try {
    const user = userInfo();
    return [planIDMap(readSystemFile("/etc/subuid"), user, user.uid), planIDMap(readSystemFile("/etc/subgid"), user, user.gid)];
  } catch {
    return []; // The user has no passwd entry, which newuidmap requires.
  }
}

/** A command line that runs `command` under the same PID, with root's permissions on everything that a lab's containers create. */
export function asLabRoot(command: readonly string[]): [program: string, args: string[]] {
  const ids = isRoot() ? undefined : probeSubordinateIDs();
  const prefix = ids === undefined ? [] : ids.state === "mapped" ? ids.prefix : ["unshare", "--map-root-user"];
  const [program = "", ...args] = [...prefix, ...command];
  return [program, args];
}

// A cgroup v2 subtree that the user's systemd instance delegates to a rootless lab. systemd removes it when its last process exits.
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { quoteForShell } from "../../text/shell.js";
import { isRoot } from "./user-namespace.js";

const probeMsMax = 30_000;
/** A cgroup that enables controllers for its children must have no processes, so the command moves to a leaf. */
const enterLeaf =
  'scope=/sys/fs/cgroup$(sed -n "s/^0:://p" /proc/self/cgroup) && mkdir "$scope/supervisor" && echo $$ > "$scope/supervisor/cgroup.procs"';

export interface ScopedCommand {
  readonly program: string;
  readonly args: readonly string[];
  /** To add to the environment. */
  readonly env?: NodeJS.ProcessEnv;
}

/** The script travels in the environment, because some versions of systemd-run expand dollar signs in arguments. */
function scoped(name: string, script: string): ScopedCommand {
  const unit = `--unit=${name}-${randomBytes(4).toString("hex")}`;
  return {
    program: "systemd-run",
    args: ["--user", "--scope", "--quiet", "--collect", "--property=Delegate=yes", unit, "sh", "-c", 'eval "$LENJ_SCOPE_SCRIPT"', name],
    env: { LENJ_SCOPE_SCRIPT: `unset LENJ_SCOPE_SCRIPT; ${enterLeaf} && ${script}` },
  };
}

/** Creates a scope and returns its controllers. Empty for root, who needs none, and without a systemd user instance on cgroup v2. */
export function probeScopeControllers(): string[] {
  if (isRoot() || !existsSync("/sys/fs/cgroup/cgroup.controllers")) return [];
  const { program, args, env } = scoped("lenj-probe", 'cat "$scope/cgroup.controllers"');
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8", env: { ...process.env, ...env }, timeout: probeMsMax });
  return status === 0 ? (stdout.match(/\w+/g) ?? []) : [];
}

/** Runs the command in a new scope if the host offers one. The PID stays the same. */
export function inDelegatedScope(name: string, program: string, args: readonly string[]): ScopedCommand {
  if (!probeScopeControllers().includes("memory")) return { program, args };
  return scoped(name, `exec ${[program, ...args].map(quoteForShell).join(" ")}`);
}

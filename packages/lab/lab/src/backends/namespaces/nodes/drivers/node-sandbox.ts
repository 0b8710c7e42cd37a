// A node on one host: its own mount, pid, uts, ipc, cgroup and network namespaces with an init of its own.
//
// Owns:  the init process and what is inside its namespaces; the node's cgroups.
// Not:   the network namespace (see addressPlan.ts) and which processes run in the node (see supervisor.ts).
// C1. Killing the init ends every process and mount of the node at once, as pulling the plug does.
// C2. What the node had in its directory on disk stays for the next power on.

import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { attempt, pollUntil, readProcessStat, SystemClock } from "@lenj/base";
import { lenjPath } from "@lenj/base/installation";
import type { Host } from "../../../../topology/spec.js";
import { type CgroupLayout, createNodeCgroup, initFileOf, type NodeLimits, nameOf, removeCgroups } from "./cgroups.js";
import { prepareNodeLib } from "./node-lib.js";
import { type NodeFiles, planMounts, planRoot } from "./node-mounts.js";

const initScript = lenjPath("packages/lab/lab/src/backends/namespaces/nodes/drivers/node-init.sh");
const readyTimeoutMs = 300_000;

/** Options of nsenter. Entering the mount namespace also changes to the node's root directory. */
export const nodeNamespaces: readonly string[] = ["--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup"];

export interface NodeSandboxOptions {
  readonly labID: string;
  readonly host: Host;
  /** The node's directory on disk. */
  readonly directory: string;
  readonly cgroups: CgroupLayout | undefined;
  readonly limits: NodeLimits;
  readonly files: NodeFiles;
}

export class NodeSandbox {
  readonly #init: ChildProcess;
  readonly #ended: Promise<void>;

  private constructor(
    readonly options: NodeSandboxOptions,
    readonly joinFiles: readonly string[],
    init: ChildProcess,
  ) {
    this.#init = init;
    this.#ended = new Promise((resolve) => init.once("exit", () => resolve()).on("error", () => resolve()));
  }

  /** Powers the node on; resolves when its mounts are in place. The host's network namespace must exist. */
  static async start(options: NodeSandboxOptions): Promise<NodeSandbox> {
    const { host, directory, cgroups, files } = options;
    prepareNodeLib(`${directory}/lib`, files.isolateNodes === true);
    const readyFile = `${directory}/.ready`;
    rmSync(readyFile, { force: true });
    const joinFiles = cgroups === undefined ? [] : createNodeCgroup(cgroups, options.labID, host.name, options.limits);
    const controllers = cgroups?.version === 1 ? cgroups.hierarchies.map(nameOf) : [];
    const init = spawn(
      "sh",
      [
        "-c",
        joinScript,
        "lenj-join",
        joinFiles.join(" "),
        // The node's group is the root of what it sees; no process may stay there, not the one that waits outside for the init either.
        ...["unshare", "--cgroup", "sh", "-c", joinScript, "lenj-join", cgroups?.version === 2 ? joinFiles.map(initFileOf).join(" ") : ""],
        ...["nsenter", `--net=/run/netns/${host.name}`, "--"],
        ...["unshare", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child=SIGKILL", "--mount-proc", "--propagation", "private"],
        ...["sh", initScript, host.name, String(cgroups?.version ?? 0), directory, readyFile, controllers.join(" ")],
        ...[planRoot(files, directory), planMounts(files, directory)],
      ],
      // A privileged pod can read the init's environment, and the user's may hold tokens.
      { stdio: ["ignore", "ignore", "inherit"], env: { PATH: process.env["PATH"] } },
    );
    const sandbox = new NodeSandbox(options, joinFiles, init);
    await sandbox.#waitReady(readyFile);
    return sandbox;
  }

  /** Command line that runs a program inside the node. */
  command(program: string, args: readonly string[]): { program: string; args: string[] } {
    const joinFiles = this.options.cgroups?.version === 2 ? this.joinFiles.map(initFileOf) : this.joinFiles;
    return enterCommand(this.initPid(), joinFiles, [program, ...args]);
  }

  /** Power off: everything of the node ends now. Resolves when it is gone, its cgroups too. */
  async kill(): Promise<void> {
    const pid = this.#init.pid;
    if (pid !== undefined && this.#init.exitCode === null && this.#init.signalCode === null) {
      for (const child of childrenOf(pid)) process.kill(child, "SIGKILL");
      this.#init.kill("SIGKILL");
    }
    await this.#ended;
    // The kernel empties the groups moments after the init is gone.
    const { labID, cgroups, host } = this.options;
    await pollUntil(() => removeCgroups(labID, cgroups?.hierarchies, host.name), {
      clock: new SystemClock(),
      intervalMs: 20,
      timeoutMs: 2_000,
    });
  }

  /** The first process inside the pid namespace: the only child of unshare. */
  initPid(): number {
    const [init] = this.#init.pid === undefined ? [] : childrenOf(this.#init.pid);
    if (init === undefined) throw new Error(`Cannot enter ${this.options.host.name}: it is powered off`);
    return init;
  }

  async #waitReady(readyFile: string): Promise<void> {
    const isDecided = (): boolean => existsSync(readyFile) || this.#init.exitCode !== null || this.#init.signalCode !== null;
    await pollUntil(isDecided, { clock: new SystemClock(), intervalMs: 15, timeoutMs: readyTimeoutMs });
    if (existsSync(readyFile)) return;
    this.#init.kill("SIGKILL");
    throw new Error(
      `Cannot power on ${this.options.host.name}: its init ${this.#init.exitCode === null ? "did not get ready" : `ended with code ${this.#init.exitCode}`}. ` +
        `See supervisor.log. If the node's system files were changed, reset them by moving ${this.options.directory}/system away.`,
    );
  }
}

/** Joins the groups whose files are named in $1 (separated by spaces), then becomes the command that follows. */
const joinScript = 'files=$1; shift; for file in $files; do echo $$ > "$file" || exit 1; done; exec "$@"';

/**
 * Command line that runs another in all namespaces of the process `initPid`, as the only child of a shell that waits outside of the pid
 * namespace. nsenter itself does not wait: it stops when its child is stopped, and a stopped parent never notices that the child is gone.
 */
export function enterCommand(
  initPid: number,
  joinFiles: readonly string[],
  command: readonly string[],
): { program: string; args: string[] } {
  return {
    program: "sh",
    args: [
      ...["-c", joinScript, "lenj-join", joinFiles.join(" ")],
      ...["nsenter", `--target=${initPid}`, ...nodeNamespaces, "--no-fork", "--"],
      ...["sh", "-c", waitScript, "lenj-wait", ...command],
    ],
  };
}

/**
 * Runs the command that follows as its child and ends as it does, without a word of its own about the signal that ended it: that would go to
 * the command's log, were the log opened by the shell that waits.
 */
const waitScript = 'exec 3>&2 2>/dev/null; (exec "$@" 2>&3 3>&-); exit $?';

/** Pids of the direct children of a process, as seen from this pid namespace. */
export function childrenOf(pid: number): number[] {
  return attempt(() => readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g)?.map(Number)) ?? [];
}

/** Whether a process runs, was stopped by a signal, or is gone (also while its parent has not noticed). */
export function observeProcess(pid: number): "runs" | "stopped" | "gone" {
  const [state = "X"] = readProcessStat(pid);
  // "t" is one whom a debugger, or a fault of the disk, holds for a moment.
  return state === "T" ? "stopped" : state === "Z" || state === "X" ? "gone" : "runs";
}

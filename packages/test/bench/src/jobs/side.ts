// One side of the whole jobs: a lab, and the commands that its user types.
import { spawn } from "node:child_process";
import { text } from "node:stream/consumers";

export interface Side {
  /** The file of the `lenj` command. */
  readonly program: string;
  /** The user's home, which also holds the lab. */
  readonly home: string;
  /** The user's cache, which outlives a lab. */
  readonly cache: string;
  /** Of `lenj up`. */
  readonly flags: readonly string[];
  /** Who runs the commands, if not this process's user. */
  readonly user: { readonly uid: number; readonly gid: number } | undefined;
  readonly signal: AbortSignal | undefined;
}

const commandMsMax = 900_000;

/** Runs a bash script with `lenj` defined, and the lab as kubectl's cluster. Throws if one of its commands fails. */
export async function runOn({ program, home, cache, user, signal }: Side, script: string, input = ""): Promise<void> {
  const child = spawn("bash", ["-euo", "pipefail", "-c", `lenj() { "$NODE" "$LENJ" "$@"; }\n${script}`], {
    ...user,
    signal,
    cwd: home,
    timeout: commandMsMax,
    env: {
      PATH: process.env["PATH"],
      HOME: home,
      NODE: process.execPath,
      LENJ: program,
      KUBECONFIG: `${home}/lab/kubeconfig`,
      LENJ_STATE: `${home}/lab`,
      LENJ_CACHE: cache,
      LENJ_EGRESS: "off",
      LENJ_PULL_THROUGH: "off",
    },
  });
  child.stdin.on("error", () => {}).end(input);
  child.stdout.resume();
  const ended = new Promise((resolve, reject) => child.once("close", resolve).once("error", reject));
  const [code, errors] = await Promise.all([ended, text(child.stderr)]);
  if (code !== 0) throw new Error(`${script.slice(0, 300)} failed in ${home}: ${errors.slice(-1_000)}`);
}

// Runs an experiment again and again from the same state of the lab.
//
// Owns:  one snapshot of the lab, which every attempt starts from. It is restored and removed at the end.
import { randomUUID } from "node:crypto";
import { tryRun } from "@lenj/lab/drivers";
import { interruptibly } from "./experiment.js";
import { say } from "./experiment-files.js";

export interface Attempts {
  /** Call it before each attempt. */
  readonly rewind: () => Promise<void>;
  readonly signal: AbortSignal;
}

/** Without `state`, each attempt has an in-process cluster of its own. `purpose` becomes a part of the snapshot's name. */
export async function fromSnapshot<T>(purpose: string, state: string | undefined, work: (attempts: Attempts) => Promise<T>): Promise<T> {
  const lenj = async (...args: string[]): Promise<void> => {
    if (state === undefined) return;
    // Ctrl-C must not stop a rewind halfway.
    const detached = process.platform !== "win32";
    const { code, stderr } = await tryRun(process.execPath, [process.argv[1] ?? "", "--state", state, ...args], { detached });
    if (code !== 0) throw new Error(`\`lenj ${args.join(" ")}\` failed: ${stderr.trim()}`);
  };
  const snapshot = `lenj-${purpose}-${randomUUID().slice(0, 8)}`;
  return await interruptibly(async (signal) => {
    await lenj("snapshot", "save", snapshot);
    if (state !== undefined) say(`Each attempt rewinds the lab to the snapshot ${snapshot}. Changes that you make meanwhile are lost.`);
    try {
      return await work({ rewind: () => lenj("rewind", snapshot), signal });
    } finally {
      if (signal.aborted && state !== undefined) say(`Rewinding the lab. If you interrupt again, the snapshot ${snapshot} remains.`);
      await lenj("rewind", snapshot);
      await lenj("snapshot", "remove", snapshot);
    }
  });
}

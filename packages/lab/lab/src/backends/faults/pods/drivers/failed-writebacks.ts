// An io-fault with `dropDirty`: before an fsync runs, the volatile volume fails the file's writeback. The kernel itself reports the error.
//
// W1. Every fsync that the fault selects waits for the drops before it, so none can take an error and succeed while data is still to be dropped.
import { readFileSync, readlinkSync } from "node:fs";
import { plural } from "@lenj/base";
import { sendVolumeMessage } from "@lenj/component-base";
import { listSome } from "@lenj/faults";
import { fileSystemType } from "@lenj/volatile-fs";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import type { Undo } from "./undo.js";

export function requireVolatileVolume(containers: readonly RunningContainer[]): void {
  if (!containers.some(({ main }) => readFileSync(`${main.directory}/mountinfo`, "utf8").includes(` - ${fileSystemType} `)))
    throw new Error(
      "dropDirty needs a volatile PVC or emptyDir, whose files are in the lab's state directory. Create the pod in the experiment, or use `lenj up --volatile-volumes`.",
    );
}

export class FailedWritebacks {
  readonly #files = new Set<string>();
  #bytes = 0;
  #last = Promise.resolve();
  #isClosed = false;

  constructor(
    private readonly pod: RunningPod,
    private readonly errno: number,
    private readonly undo: Undo,
  ) {
    undo.count(() => undo.finalHits);
  }

  /** The call may run when this resolves. */
  beforeSync(tid: number, descriptor: number, shouldFail: boolean): Promise<void> {
    // Its process may have been killed meanwhile. That is no hit.
    if (shouldFail && !this.#isClosed) this.#last = this.#last.then(() => this.#fail(`/proc/${tid}/fd/${descriptor}`)).catch(() => {});
    return this.#last;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#last;
  }

  async #fail(path: string): Promise<void> {
    const name = readlinkSync(path);
    const { droppedBytes } = await sendVolumeMessage({ type: "failWriteback", path, errno: this.errno }, `${this.pod.node}/root`);
    if (droppedBytes === undefined) return;
    this.#bytes += droppedBytes;
    this.#files.add(name);
    this.undo.finalHits++;
    this.undo.caveats.damage = `dropped ${plural(this.#bytes, "unsynced byte")} in ${listSome([...this.#files], this.#files.size)}`;
  }
}

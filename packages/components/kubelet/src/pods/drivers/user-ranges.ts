// Which pod has which of the node's users (core/user-range.ts).
//
// N1. A pod's range is on disk, in its directory, before anything runs in it: a restarted kubelet continues with it, and it is free
//     again when the directory is gone.
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { writeAllDurably } from "@lenj/base/durable";
import { freeUserRange, type UserRange, usersPerPod } from "../core/user-range.js";

const fileName = "userns";

export class UserRanges {
  #last: Promise<unknown> = Promise.resolve();

  constructor(readonly podsDirectory: string) {}

  /** The pod's range. Its directory has to be there. Rejects when all ranges are taken. */
  rangeOf(uid: string): Promise<UserRange> {
    const range = this.#last.then(() => this.#find(uid));
    this.#last = range.catch(() => undefined);
    return range;
  }

  async #find(uid: string): Promise<UserRange> {
    const known = await this.#read(uid);
    if (known !== undefined) return known;
    const uids = await readdir(this.podsDirectory);
    const taken = await Promise.all(uids.map((other) => this.#read(other)));
    const range = freeUserRange(taken.filter((other) => other !== undefined));
    if (range === undefined) throw new Error("could not find an empty slot to allocate a user namespace");
    const mapping = [{ hostId: range.firstID, containerId: 0, length: usersPerPod }];
    const path = join(this.podsDirectory, uid, fileName);
    await writeAllDurably([{ path, content: JSON.stringify({ uidMappings: mapping, gidMappings: mapping }), mode: 0o644 }]);
    return range;
  }

  async #read(uid: string): Promise<UserRange | undefined> {
    try {
      const text = await readFile(join(this.podsDirectory, uid, fileName), "utf8");
      const firstID = (JSON.parse(text) as { uidMappings?: { hostId?: number }[] }).uidMappings?.[0]?.hostId;
      return firstID === undefined ? undefined : { firstID };
    } catch (error) {
      // A power cut may have left it empty, and nothing runs in the range then.
      if (error instanceof SyntaxError) return undefined;
      if (["ENOENT", "ENOTDIR"].includes((error as NodeJS.ErrnoException).code ?? "")) return undefined;
      throw error;
    }
  }
}

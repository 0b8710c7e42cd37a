// Deletes the API objects that a session has created, and undoes its changes to others.
//
// Owns:  each such object, until it has been deleted or restored.
// S1. An object that another session uses passes to that session, and so goes with the last of them.
// S2. The list is stored, so that the next start cleans up after the sessions that were open when the lab stopped.
import { isJSONObject } from "@lenj/apimachinery";
import { attempt, getOrInsert } from "@lenj/base";
import type { LabBackend } from "../backends/backend.js";
import { LabError } from "./errors.js";
import type { FaultKeeper } from "./fault-keeper.js";
import type { Change, ObjectReference } from "./lab-client.js";

export interface ObjectList {
  read(): readonly ObjectReference[];
  write(objects: readonly ObjectReference[]): void;
}

/** The owner of what an earlier start has left. It is never open. */
export const earlierSession = "earlier";

const subject = "experiment";
const describe = ({ resource, name, undoPatch }: ObjectReference, ifCreated: string, ifChanged: string): string =>
  `${undoPatch === undefined ? ifCreated : ifChanged} ${resource}/${name}`;
const changeOf = (object: ObjectReference): Change => ({ subject, text: describe(object, "created", "changed") });

export class SessionObjects {
  /** The session of each object. Undefined once it is being cleared. */
  readonly #owners: Map<ObjectReference, string | undefined>;
  /** By open session: the UIDs of the objects that it needs. */
  readonly #used = new Map<string, Set<string>>();
  #isClosed = false;

  constructor(
    readonly backend: Pick<LabBackend, "deleteObject" | "finalizeObjects">,
    readonly keeper: FaultKeeper,
    readonly list?: ObjectList,
  ) {
    this.#owners = new Map(list?.read().map((object) => [object, earlierSession]));
  }

  get isEmpty(): boolean {
    return this.#owners.size === 0;
  }

  own(session: string, object: ObjectReference): void {
    if (object.uid === "") throw new LabError("INVALID_ARGUMENT", "The object's uid is missing");
    if (!isJSONObject(attempt(() => JSON.parse(object.undoPatch ?? "{}"))))
      throw new LabError("INVALID_ARGUMENT", "The patch must be a JSON object");
    this.keeper.log({ code: "object-owned", ...changeOf(object) });
    this.#owners.set({ ...object }, session);
    // The client may have died meanwhile.
    if (!this.keeper.isOpen(session)) this.release(session);
    else if (object.undoPatch === undefined) this.use(session, [object.uid]);
    this.#save();
  }

  /** S1. Returns the UIDs for which it is too late. */
  use(session: string, uids: readonly string[]): string[] {
    if (!this.keeper.isOpen(session)) throw new LabError("NOT_FOUND", `Session ${JSON.stringify(session)} is not open`);
    const doomed = [...this.#owners].flatMap(([{ uid, undoPatch }, owner = earlierSession]) =>
      owner === earlierSession && undoPatch === undefined && uids.includes(uid) ? uid : [],
    );
    for (const uid of uids) if (!doomed.includes(uid)) getOrInsert(this.#used, session, () => new Set()).add(uid);
    return doomed;
  }

  /** Hands the session's objects to the keeper, which clears them when the session has ended. */
  release(session: string): void {
    if (this.#isClosed) return;
    this.#used.delete(session);
    const owned = [...this.#owners].flatMap(([object, owner]) => (owner === session ? object : []));
    for (const object of owned) this.#owners.set(object, [...this.#used].find(([, uids]) => uids.has(object.uid))?.[0]);
    const released = owned.filter((object) => this.#owners.get(object) === undefined);
    let finalized: Promise<void> | undefined;
    const finalize = (): Promise<void> =>
      (finalized ??= this.#finalize(released.filter(({ undoPatch }) => undoPatch === undefined)).catch((error: unknown) => {
        finalized = undefined;
        throw error;
      }));
    // Of several patches of one object, the oldest must have the last word.
    const patched = released.filter(({ undoPatch }) => undoPatch !== undefined).reverse();
    for (const object of [...released.filter(({ undoPatch }) => undoPatch === undefined), ...patched]) {
      let attempts = 0;
      const clear = async (): Promise<void> => {
        if (object.undoPatch === undefined && this.backend.finalizeObjects) await finalize();
        attempts++;
        await this.backend.deleteObject(object);
        // Its controller was not asked while its deletion was refused.
        if (attempts > 1 && object.undoPatch === undefined) await this.#finalize([object]);
        this.#owners.delete(object);
        this.#save();
      };
      this.keeper.own({ ...changeOf(object), uid: object.uid, clearedText: describe(object, "deleted", "restored"), clear }, session);
    }
  }

  /** The lab is shutting down, and leaves the rest to its next start. */
  close(): void {
    this.#isClosed = true;
  }

  #save(): void {
    this.list?.write([...this.#owners.keys()]);
  }

  async #finalize(objects: readonly ObjectReference[]): Promise<void> {
    for (const text of (await this.backend.finalizeObjects?.(objects, this.keeper.clock)) ?? [])
      this.keeper.log({ code: "object-finalized", subject, text });
  }
}

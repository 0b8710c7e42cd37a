// What this server has just written: when the store tells of it, it is known already, with the encodings made for the answer.
//
// W1. A value stands for its object: what comes back with other bytes is read like anybody's.
// W2. The same value may be written several times, here and elsewhere: each revision has a state of its own.
import type { KubernetesObject } from "@lenj/apimachinery";
import { metadataOf } from "@lenj/apimachinery";
import { compareBytes } from "@lenj/base/bytes";
import { CachedObject } from "../core/cached-object.js";
import { shareFields } from "../core/shared-fields.js";

/** Writes of which the store has not told yet; the oldest are forgotten past it. */
const writesMax = 1_000;

export class WrittenStates {
  readonly #writes = new Map<string, Write>();

  /** Call before the store gets the value. `object` is what reading the value gives; nobody changes it any more. */
  expect(key: string, value: Uint8Array, object: KubernetesObject, isOutdated = false): Write {
    const write = new Write(key, value, object, isOutdated);
    this.#writes.delete(key);
    this.#writes.set(key, write);
    if (this.#writes.size > writesMax) this.#writes.delete(this.#writes.keys().next().value as string);
    return write;
  }

  /** What the store tells of, if it is from here. */
  take(key: string, value: Uint8Array, revision: number): CachedObject | undefined {
    const write = this.#writes.get(key);
    if (write === undefined || compareBytes(write.value, value) !== 0) return undefined;
    this.#writes.delete(key);
    return write.stateAt(revision);
  }
}

export class Write {
  #state: CachedObject | undefined;

  constructor(
    readonly key: string,
    readonly value: Uint8Array,
    readonly object: KubernetesObject,
    readonly isOutdated: boolean,
  ) {}

  /** One state for the writer and the cache, which both ask with the revision of the write (W2). */
  stateAt(revision: number): CachedObject {
    if (this.#state === undefined) return (this.#state = stamp(this.key, this.object, revision, this.isOutdated));
    if (this.#state.revision === revision) return this.#state;
    const { object } = this;
    return stamp(this.key, { ...object, metadata: { ...object.metadata } }, revision);
  }
}

/** `object` becomes the cached one: its resourceVersion is set and it must not change any more. */
export function stamp(key: string, object: KubernetesObject, revision: number, isOutdated = false): CachedObject {
  metadataOf(object).resourceVersion = String(revision);
  shareFields(object);
  return new CachedObject(key, revision, object, isOutdated);
}

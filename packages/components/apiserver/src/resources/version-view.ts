// Stands between the feed and the cache of one served version: brings what is stored into that version, at a pace of its own.
//
// Owns:  the changes that wait for their conversion, the end of the cache.
// Not:   the way into the version (version-form.ts), the objects (core/watch-cache.ts).
// V1. Changes reach the cache in the order in which the feed has them.
// V2. Where nothing has to be waited for, a change is in the cache before `take` returns.
// V3. What came while one conversion ran goes into the next one together.
// V4. A conversion that fails is tried again; meanwhile this version alone stands still.
import type { KubernetesObject } from "@lenj/apimachinery";
import { type Clock, type Logger, pause } from "@lenj/base";
import type { CachedObject } from "../core/cached-object.js";
import type { CacheFreshness } from "../core/feed.js";
import { RevisionClock } from "../core/revision-clock.js";
import { WatchCache } from "../core/watch-cache.js";
import type { Awaitable, VersionForm } from "./version-form.js";
import { stamp } from "./written-states.js";

const retryMs = 1_000;
/** Changes that wait for a conversion at most. Past it they are dropped, and `onOverflow` has to bring everything again. */
const waitingMax = 20_000;

/** One state of a stored object, as `VersionForm.read` gave it. */
export interface ReadRecord {
  /** Below the resource's prefix. */
  readonly key: string;
  readonly revision: number;
  /** Undefined: it was deleted. */
  readonly object: KubernetesObject | undefined;
  /** Where it is in the served version already. */
  readonly state?: CachedObject;
}

interface Step {
  readonly order: number;
  readonly records: readonly ReadRecord[];
  /** Set where the records are all that there is. */
  readonly resetTo: number | undefined;
}

export interface VersionViewOptions {
  readonly form: VersionForm;
  /** How far the feed is. */
  readonly feed: CacheFreshness;
  readonly clock: Clock;
  readonly logger: Logger;
  /** For the log. */
  readonly name: string;
  readonly onOverflow: () => void;
  /** See WatchCache. */
  readonly indexOf: ((object: KubernetesObject) => string) | undefined;
}

export class VersionView implements CacheFreshness {
  readonly cache: WatchCache;
  readonly #options: VersionViewOptions;
  readonly #ended = new AbortController();
  /** Steps taken, and how many of them are in the cache. */
  #taken = 0;
  readonly #done = new RevisionClock();
  #waiting: Step[] = [];
  #isWorking = false;

  constructor(options: VersionViewOptions) {
    this.#options = options;
    this.cache = new WatchCache({
      clock: options.clock,
      indexOf: options.indexOf,
      progress: () => (this.#isWorking ? 0 : options.feed.revision),
    });
  }

  get form(): VersionForm {
    return this.#options.form;
  }

  get revision(): number {
    return this.cache.revision;
  }

  async waitFor(revision: number, options: { timeoutMs: number; signal?: AbortSignal | undefined }): Promise<boolean> {
    const { clock, feed } = this.#options;
    const startMs = clock.monotonicMs();
    if (!(await feed.waitFor(revision, options))) return false;
    // What the feed has handed over may still be on its way. The first step is what there was at the beginning.
    const timeoutMs = startMs + options.timeoutMs - clock.monotonicMs();
    const isThere = await this.#done.waitFor(Math.max(this.#taken, 1), { clock, timeoutMs, signal: options.signal });
    return isThere && this.cache.isReady;
  }

  /** Everything there is at `revision`. */
  reset(records: readonly ReadRecord[], revision: number): void {
    // What waits is older.
    this.#waiting = [];
    this.#step(records, revision);
  }

  take(record: ReadRecord): void {
    this.#step([record], undefined);
  }

  /** Nothing comes any more: watches end, and whoever still reads goes to the store. */
  close(): void {
    this.#ended.abort(new Error("The version is no longer served"));
    this.#waiting = [];
    this.cache.close();
    this.#done.advance(Number.MAX_SAFE_INTEGER);
  }

  #step(records: readonly ReadRecord[], resetTo: number | undefined): void {
    if (this.#ended.signal.aborted) return;
    const step = { order: ++this.#taken, records, resetTo };
    if (this.#isWorking) {
      this.#waiting.push(step);
      if (this.#waiting.length > waitingMax) {
        this.#waiting = [];
        this.#options.onOverflow();
      }
      return;
    }
    const served = this.#toServed([step]);
    if (!(served instanceof Promise)) return this.#apply([step], served);
    this.#isWorking = true;
    // Never rejects: failures are tried again.
    void this.#work([step], served);
  }

  async #work(steps: readonly Step[], served: Awaitable<readonly KubernetesObject[]>): Promise<void> {
    const { signal } = this.#ended;
    for (let current = steps, result = served; ;) {
      try {
        const objects = await result;
        if (signal.aborted) return;
        this.#apply(current, objects);
        if (this.#waiting.length === 0) break;
        current = this.#waiting;
      } catch (error) {
        if (signal.aborted) return;
        const { clock, logger, name } = this.#options;
        logger.warn("Cannot convert stored objects, trying again", { resource: name, error, retryMs });
        await pause(clock, retryMs, signal);
        if (signal.aborted) return;
        // A reset brings anew what could not be converted.
        current = this.#waiting[0]?.resetTo === undefined ? [...current, ...this.#waiting] : this.#waiting;
      }
      this.#waiting = [];
      result = this.#toServed(current);
    }
    this.#isWorking = false;
  }

  #toServed(steps: readonly Step[]): Awaitable<readonly KubernetesObject[]> {
    const objects = steps.flatMap(({ records }) => records.flatMap(({ object }) => object ?? []));
    if (objects.length === 0) return objects;
    try {
      return this.form.toServed(objects, this.#ended.signal);
    } catch (error) {
      return Promise.reject(error as Error);
    }
  }

  /** `served` has one object for each record that was not deleted, in order. */
  #apply(steps: readonly Step[], served: readonly KubernetesObject[]): void {
    const { form } = this;
    let next = 0;
    const stateOf = ({ key, revision, object, state }: ReadRecord): CachedObject | undefined => {
      const inVersion = served[next];
      if (object !== undefined) next += 1;
      return state ?? (object && stamp(key, inVersion as KubernetesObject, revision, form.isOutdated?.(object)));
    };
    for (const { records, resetTo } of steps) {
      if (resetTo !== undefined)
        this.cache.reset(
          records.flatMap((record) => stateOf(record) ?? []),
          resetTo,
        );
      else for (const record of records) this.cache.applyState(record.key, record.revision, stateOf(record));
    }
    this.#done.advance(steps.at(-1)?.order ?? 0);
  }
}

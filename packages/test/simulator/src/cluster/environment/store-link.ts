// The way from one api-server to the store, as its storage port sees it: slow, refusing, forgetful, or broken.
//
// SL1. A refused call did nothing; of one whose answer is lost nobody can say.
// SL2. Changes reach the api-server in order and without a gap, however late.
import { type ObjectStorage, StorageError } from "@lenj/apiserver/core";
import { SimulatedProcess } from "@lenj/virtual-world";
import { Dialer } from "./dialer.js";
import type { RecordedStore } from "./recorded-store.js";

type Message = ReturnType<ObjectStorage["watch"]> extends AsyncIterable<infer M> ? M : never;

/** What is wrong between api-servers and store at the moment; shared by all links. */
export interface StoreFaults {
  /** Chance that a call is refused, and that the answer to a write is lost. */
  refusedPerMille: number;
  lostPerMille: number;
  /** On top of what it always takes. */
  slowMs: number;
  watchLagMs: number;
}

export const noStoreFaults = (): StoreFaults => ({ refusedPerMille: 0, lostPerMille: 0, slowMs: 0, watchLagMs: 0 });

export class StoreLink implements ObjectStorage {
  readonly #dialer: Dialer;
  /** The store never fails by itself. */
  readonly #server: SimulatedProcess;

  constructor(
    readonly store: RecordedStore,
    readonly process: SimulatedProcess,
    readonly faults: StoreFaults,
    readonly callMs: () => number,
  ) {
    this.#dialer = new Dialer(process, (reason) => new StorageError("COMPACTED", reason));
    this.#server = new SimulatedProcess(process.loop);
  }

  get(...args: Parameters<ObjectStorage["get"]>): ReturnType<ObjectStorage["get"]> {
    return this.ask(args[1]?.signal, () => this.store.get(args[0]));
  }
  list(...args: Parameters<ObjectStorage["list"]>): ReturnType<ObjectStorage["list"]> {
    return this.ask(args[1]?.signal, () => this.store.list(args[0]));
  }
  currentRevision(...args: Parameters<ObjectStorage["currentRevision"]>): Promise<number> {
    return this.ask(args[0]?.signal, () => this.store.currentRevision());
  }
  create(...args: Parameters<ObjectStorage["create"]>): ReturnType<ObjectStorage["create"]> {
    return this.ask(args[2]?.signal, () => this.store.create(...args), true);
  }
  replace(...args: Parameters<ObjectStorage["replace"]>): ReturnType<ObjectStorage["replace"]> {
    return this.ask(args[3]?.signal, () => this.store.replace(...args), true);
  }
  delete(...args: Parameters<ObjectStorage["delete"]>): ReturnType<ObjectStorage["delete"]> {
    return this.ask(args[2]?.signal, () => this.store.delete(args[0], args[1]), true);
  }

  watch(prefix: string, afterRevision: number, signal: AbortSignal): AsyncIterable<Message> {
    const serve = (hangUp: AbortSignal): AsyncIterable<Message> => this.store.watch(prefix, afterRevision, hangUp);
    return this.#dialer.stream(this.#server, [this.callMs, () => this.faults.watchLagMs], serve, signal);
  }

  requestProgress(): void {
    const { loop } = this.process;
    loop.after(this.callMs(), () => this.store.requestProgress());
  }

  /** Ends the watches as a compaction does. */
  breakWatches(): void {
    this.#dialer.breakStreams("etcdserver: mvcc: required revision has been compacted");
  }

  /** Runs `act` at the store, with the faults of the moment. */
  ask<T>(signal: AbortSignal | undefined, act: () => Promise<T>, isWrite = false): Promise<T> {
    const { faults } = this;
    const { loop } = this.process;
    const serve = async (): Promise<T> => {
      if (loop.chance(faults.refusedPerMille)) throw new StorageError("UNAVAILABLE", "etcdserver: no leader");
      const work = act();
      if (!isWrite || !loop.chance(faults.lostPerMille)) return await work;
      await Promise.allSettled([work]);
      throw new StorageError("UNAVAILABLE", "etcdserver: request timed out");
    };
    return this.#dialer.call(this.#server, () => this.callMs() + faults.slowMs / 2, serve, signal);
  }
}

// The way from one api-server to the store, as its storage port sees it: slow, refusing, forgetful, or broken.
//
// SL1. A refused call did nothing; of one whose answer is lost nobody can say.
// SL2. Changes reach the api-server in order and without a gap, however late.
import { type ObjectStorage, StorageError } from "@lenj/apiserver/core";
import { Call, Delivery } from "@lenj/cluster/simulation";
import type { SimulatedProcess } from "../../kernel/process.js";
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
  readonly #watches = new Set<Delivery<Message>>();

  constructor(
    readonly store: RecordedStore,
    readonly process: SimulatedProcess,
    readonly faults: StoreFaults,
    readonly callMs: () => number,
  ) {}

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

  async *watch(prefix: string, afterRevision: number, signal: AbortSignal): AsyncIterable<Message> {
    const delivery = new Delivery<Message>(this.process, () => this.callMs() + this.faults.watchLagMs);
    const hangUp = new AbortController();
    const onAbort = (): void => delivery.breakOff(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
    this.#watches.add(delivery);
    void delivery.forward(this.store.watch(prefix, afterRevision, hangUp.signal));
    try {
      yield* delivery;
    } finally {
      signal.removeEventListener("abort", onAbort);
      this.#watches.delete(delivery);
      hangUp.abort(new Error("watch closed"));
    }
  }

  requestProgress(): void {
    const { loop } = this.process;
    loop.after(this.callMs(), () => this.store.requestProgress());
  }

  breakWatches(error: unknown): void {
    for (const delivery of this.#watches) delivery.breakOff(error);
  }

  /** Runs `act` at the store, with the faults of the moment. */
  ask<T>(signal: AbortSignal | undefined, act: () => Promise<T>, isWrite = false): Promise<T> {
    const { process, faults, callMs } = this;
    const { loop } = process;
    const call = new Call<T>(process, callMs, signal);
    call.send(() => {
      if (loop.chance(faults.refusedPerMille)) {
        call.fail(new StorageError("UNAVAILABLE", "etcdserver: no leader"));
        return;
      }
      const work = act();
      if (isWrite && loop.chance(faults.lostPerMille)) {
        const forget = (): void => call.fail(new StorageError("UNAVAILABLE", "etcdserver: request timed out"));
        work.then(forget, forget);
      } else call.answer(work);
    }, faults.slowMs);
    return call.result;
  }
}

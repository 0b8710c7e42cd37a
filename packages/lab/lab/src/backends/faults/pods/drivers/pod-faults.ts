// Keeps the faults that are in effect on pods.
//
// Owns:  the Undo of each of them.
// P1. A fault belongs to one sandbox of one pod, and is undone when that ends. A new pod with the same name is not affected.
// P2. An injection that fails is undone at once.
import { isDeepStrictEqual } from "node:util";
import { KeyedLock, messageOf } from "@lenj/base";
import { type Fault, type FaultType, isLasting, settingOf } from "@lenj/faults";
import { LabError } from "../../../../api/errors.js";
import type { ObjectFaultHandler } from "../../../backend.js";
import { type PodHost, RunningPod, readPod } from "./running-pod.js";
import { Undo } from "./undo.js";

const sweepMs = 250;

export interface PodInjector<T extends FaultType> {
  /** Throws if the fault is invalid for any pod. */
  check?(fault: Fault<T>): void;
  /** Resolves when the effect is confirmed. Adds a step to `undo` for each change that it makes. */
  start(fault: Fault<T>, pod: RunningPod, undo: Undo): Promise<void>;
}

interface Active {
  readonly fault: Fault;
  readonly sandboxID: string;
  readonly undo: Undo;
  readonly sweeper: NodeJS.Timeout;
}

export class PodFaults {
  /** By setting. */
  readonly #active = new Map<string, Active>();
  readonly #sandboxIDs = new WeakMap<Fault, string>();
  readonly #lock = new KeyedLock();

  constructor(readonly host: PodHost) {}

  handlerOf(injector: PodInjector<FaultType>): ObjectFaultHandler<FaultType> {
    return {
      check: (fault) => injector.check?.(fault),
      inject: (fault) =>
        this.#lock
          .run(settingOf(fault), () => this.#inject(fault, injector))
          .catch((cause: unknown) => {
            throw cause instanceof LabError
              ? cause
              : new Error(`Cannot inject ${fault.type} into ${fault.target}: ${messageOf(cause)}`, { cause });
          }),
      clear: (fault) => this.#lock.run(settingOf(fault), () => this.#end(settingOf(fault))),
      isActive: (fault) =>
        this.#lock.run(settingOf(fault), async () => {
          const active = this.#active.get(settingOf(fault));
          return active !== undefined && active.sandboxID === this.#sandboxIDs.get(fault) && !active.undo.isOver;
        }),
    };
  }

  async #inject(fault: Fault, injector: PodInjector<FaultType>): Promise<void> {
    const setting = settingOf(fault);
    const pod = await RunningPod.find(this.host, await readPod(this.host, fault.target));
    const { sandboxID } = pod;
    if ((this.#sandboxIDs.get(fault) ?? sandboxID) !== sandboxID) return await this.#end(setting);
    this.#sandboxIDs.set(fault, sandboxID);
    const former = this.#active.get(setting);
    // Peers are resolved again, because they may have been replaced.
    if (former?.sandboxID === sandboxID && !former.undo.isOver && isDeepStrictEqual(former.fault, fault) && !("from" in fault)) return;
    if (isLasting(fault)) await this.#end(setting);
    const undo = new Undo();
    undo.endsWhen(() => !pod.sandbox.isAlive);
    await injector.start(fault, pod, undo).catch(async (error: unknown) => {
      await undo.run();
      throw error;
    });
    if (!isLasting(fault)) return await undo.run();
    const endIfCurrent = async (): Promise<unknown> => this.#active.get(setting)?.undo === undo && this.#end(setting);
    // The next sweep retries what fails.
    const sweeper = setInterval(() => {
      if (undo.isOver) this.#lock.run(setting, endIfCurrent).catch(() => {});
    }, sweepMs).unref();
    this.#active.set(setting, { fault, sandboxID, undo, sweeper });
  }

  async #end(setting: string): Promise<void> {
    const active = this.#active.get(setting);
    await active?.undo.run();
    clearInterval(active?.sweeper);
    this.#active.delete(setting);
  }
}

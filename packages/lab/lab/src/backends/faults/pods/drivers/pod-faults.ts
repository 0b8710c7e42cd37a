// Keeps the faults that are in effect on pods.
//
// Owns:  the Undo of each of them.
// P1. A fault belongs to one sandbox of one pod, and is undone when that ends. A new pod with the same name is not affected.
// P2. An injection that fails is undone at once.
// P3. Faults are independent of each other. Each is identified by its object.
import { KeyedLock, messageOf } from "@lenj/base";
import { type Fault, type FaultType, isLasting } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { LabError } from "../../../../api/errors.js";
import type { ObjectFaultHandler } from "../../../backend.js";
import { type PodHost, RunningPod, readPod } from "./running-pod.js";
import { timeTermination } from "./termination.js";
import { Undo } from "./undo.js";

const sweepMs = 250;

/** Turns a reading of `performance.now()` into an age, or an age into a reading. */
export const agoMsOf = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : performance.now() - ms);

export interface PodInjector<T extends FaultType> {
  /** Throws if the fault is invalid for any pod. */
  check?(fault: Fault<T>, host: Pick<PodHost, "peerGroups">): void;
  /** Takes the place of `start` for a pod that is not scheduled or has completed, if it resolves with true. */
  startOnIdle?(fault: Fault<T>, object: corev1.Pod, host: PodHost): Promise<boolean>;
  /** Resolves when the effect is confirmed. Adds a step to `undo` for each change that it makes. */
  start(fault: Fault<T>, pod: RunningPod, undo: Undo): Promise<void>;
}

interface Injection {
  readonly undo: Undo;
  readonly lock: KeyedLock;
  sweeper?: NodeJS.Timeout;
  hits: number;
  /** These two are set once undoing has begun. */
  isEnding?: true;
  endReason?: string | undefined;
}

export class PodFaults {
  readonly #injections = new WeakMap<Fault, Injection>();

  constructor(readonly host: PodHost) {}

  handlerOf(injector: PodInjector<FaultType>): ObjectFaultHandler<FaultType> {
    const explainEnd = (fault: Fault): string | undefined => {
      const injection = this.#injections.get(fault);
      return injection?.isEnding ? injection.endReason : injection?.undo.endReason;
    };
    const withInjection = async (fault: Fault, use: (injection: Injection) => Promise<void>): Promise<void> => {
      const injection = this.#injections.get(fault);
      await injection?.lock.run("", () => use(injection));
    };
    return {
      check: (fault) => injector.check?.(fault, this.host),
      inject: (fault) =>
        this.#inject(fault, injector).catch((cause: unknown) => {
          throw cause instanceof LabError
            ? cause
            : new Error(`Cannot inject ${fault.type} into ${fault.target}: ${messageOf(cause)}`, { cause });
        }),
      clear: (fault) => withInjection(fault, end),
      isActive: (fault) => explainEnd(fault) === undefined,
      explainEnd,
      countHits: async (fault) => {
        await withInjection(fault, count);
        return { hits: this.#injections.get(fault)?.hits ?? 0 };
      },
      caveatsOf: (fault) => this.#injections.get(fault)?.undo.caveats,
      signalledAgoMs: (fault) => agoMsOf(this.#injections.get(fault)?.undo.signalledMs),
    };
  }

  async #inject(fault: Fault, injector: PodInjector<FaultType>): Promise<void> {
    const object = await readPod(this.host, fault.target);
    const isIdle = !object.spec?.nodeName || ["Succeeded", "Failed"].includes(object.status?.phase ?? "");
    if (isIdle && (await injector.startOnIdle?.(fault, object, this.host))) return;
    const pod = await RunningPod.find(this.host, object);
    const injection: Injection = { undo: new Undo(), lock: new KeyedLock(), hits: 0 };
    const { undo, lock } = injection;
    undo.endsWhen(() => !pod.sandbox.isAlive, "its pod has stopped, was deleted, or lost its node's power");
    await injector.start(fault, pod, undo).catch(async (error: unknown) => {
      await undo.run();
      throw error;
    });
    this.#injections.set(fault, injection);
    if (!isLasting(fault)) return await undo.run();
    timeTermination(pod, undo);
    // The next sweep retries what fails.
    injection.sweeper = setInterval(() => {
      if (undo.isOver) lock.run("", () => end(injection)).catch(() => {});
    }, sweepMs).unref();
  }
}

/** The counters end with the node. */
async function count(injection: Injection): Promise<void> {
  if (!injection.isEnding) injection.hits = Math.max(injection.hits, await injection.undo.countHits().catch(() => 0));
}

async function end(injection: Injection): Promise<void> {
  await count(injection);
  if (!injection.isEnding) Object.assign(injection, { isEnding: true, endReason: injection.undo.endReason });
  await injection.undo.run();
  injection.hits = Math.max(injection.hits, injection.undo.finalHits);
  clearInterval(injection.sweeper);
}

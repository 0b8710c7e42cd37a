// Which system pod stands for which component, and which of that component's runs are the pod's. Pure.
//
// B1. A component has at most one pod. It is stopped when that pod terminates, and started for the next only after it has exited.
// B2. A component that has never had a pod keeps running, so that the lab's start waits for no pod.
// B3. The component of a static pod is never stopped.
// B4. A pod whose kubelet has been silent for long loses its DNS server to a pod that waits for one.
import type { ComponentRun, SystemPodClaim } from "@lenj/kubelet/system-pods";
import type { ComponentRuns } from "../../supervision/component-runs.js";

/** A component that a pod could stand for. */
export interface Candidate {
  readonly name: string;
  readonly address: string;
}

export interface BindingPorts {
  readonly runs: Pick<ComponentRuns, "of" | "isRunning">;
  readonly candidatesOf: (node: string, component: string) => readonly Candidate[];
  readonly setWanted: (name: string, isWanted: boolean) => void;
}

interface Binding extends Candidate {
  readonly node: string;
  readonly isStatic: boolean;
  readonly firstOrdinal: number;
  /** Set when the pod terminates. */
  lastOrdinal?: number;
  /** The pod's last run before this binding. */
  readonly before: ComponentRun | undefined;
}

const silentMsMax = 15_000;

export class PodBindings {
  readonly #byUID = new Map<string, Binding>();
  /** The latest of each component that has had one. */
  readonly #byName = new Map<string, Binding | undefined>();
  readonly #heardAtMs = new Map<string, number>();

  constructor(private readonly ports: BindingPorts) {}

  /** `claims`: all system pods of the node. */
  sync(node: string, claims: readonly SystemPodClaim[], nowMs: number): void {
    this.#heardAtMs.set(node, nowMs);
    for (const [uid, binding] of this.#byUID) {
      if (binding.node !== node || binding.isStatic) continue;
      const claim = claims.find((one) => one.uid === uid);
      if (claim === undefined) this.#byUID.delete(uid);
      if (claim?.isTerminating === false || binding.lastOrdinal !== undefined) continue;
      binding.lastOrdinal = this.#ordinalOf(binding.name);
      this.ports.setWanted(binding.name, false);
    }
    // Those that had a component before the lab's start get it again.
    for (const claim of [...claims].sort((left, right) => Number(left.podIP === undefined) - Number(right.podIP === undefined)))
      if (!claim.isTerminating && !this.#byUID.has(claim.uid)) this.#bind(node, claim, nowMs);
  }

  /** Stops those of these components that have no pod, until at most `count` are left (B2). */
  stopUnclaimed(names: readonly string[], count: number): void {
    const unclaimed = names.filter((name) => !this.#byName.has(name));
    for (const name of unclaimed.slice(Math.max(0, count - (names.length - unclaimed.length)))) {
      this.#byName.set(name, undefined);
      this.ports.setWanted(name, false);
    }
  }

  componentOf(uid: string): Candidate | undefined {
    return this.#byUID.get(uid);
  }

  /** The last two, newest first. */
  runsOf(claim: SystemPodClaim, nowMs: number): ComponentRun[] {
    const binding = this.#byUID.get(claim.uid);
    const before = binding === undefined ? endedRunOf(claim, nowMs) : binding.before;
    const { firstOrdinal = 0, lastOrdinal = Number.POSITIVE_INFINITY } = binding ?? {};
    const own = (binding === undefined ? [] : this.ports.runs.of(binding.name))
      .filter(({ ordinal }) => ordinal >= firstOrdinal && ordinal <= lastOrdinal)
      .map(({ ordinal, ...run }) => ({ ...run, restartCount: (before?.restartCount ?? -1) + 1 + ordinal - firstOrdinal }));
    return [...own, ...(before === undefined ? [] : [before])].slice(0, 2);
  }

  #bind(node: string, claim: SystemPodClaim, nowMs: number): void {
    const { runs, candidatesOf, setWanted } = this.ports;
    const free = candidatesOf(node, claim.component).filter(({ name }) => this.#isFree(name, nowMs));
    const chosen = free.find(({ address }) => address === claim.podIP) ?? free.find(({ name }) => runs.isRunning(name)) ?? free[0];
    if (chosen === undefined) return;
    const { name, address } = chosen;
    for (const [uid, other] of this.#byUID) if (other.name === name && other.lastOrdinal === undefined) this.#byUID.delete(uid);
    const firstOrdinal = this.#byName.has(name) ? this.#ordinalOf(name) + (runs.isRunning(name) ? 0 : 1) : 0;
    const binding = { name, address, node, firstOrdinal, isStatic: name === claim.component, before: endedRunOf(claim, nowMs) };
    this.#byUID.set(claim.uid, binding);
    this.#byName.set(name, binding);
    setWanted(name, true);
  }

  #isFree(name: string, nowMs: number): boolean {
    const binding = this.#byName.get(name);
    if (binding === undefined) return true;
    if (binding.lastOrdinal === undefined) return nowMs - (this.#heardAtMs.get(binding.node) ?? 0) > silentMsMax;
    return !this.ports.runs.isRunning(name) || this.#ordinalOf(name) > binding.lastOrdinal;
  }

  #ordinalOf(name: string): number {
    return this.ports.runs.of(name)[0]?.ordinal ?? -1;
  }
}

/** An exit that this supervisor did not see is reported as containerd reports one from before a reboot. */
const endedRunOf = ({ lastRun }: SystemPodClaim, nowMs: number): ComponentRun | undefined =>
  lastRun && { exit: { atMs: nowMs, code: 255, reason: "Unknown" }, ...lastRun };

// The faults that every supervisor can inject.
import type { Fault, PowerCut } from "@lenj/faults";
import { LabError } from "../../../api/errors.js";
import { hostOf } from "../../../status/quorum.js";
import type { FaultHandlers } from "../../backend.js";
import type { Throttles } from "../../faults/nodes-and-components/drivers/throttle.js";
import { canThrottle } from "../../faults/nodes-and-components/throttled-users.js";
import type { SupervisedProcess } from "../../namespaces/drivers/supervised-process.js";
import { countedPackets, linkHandlers } from "../../network-faults.js";
import type { LabSupervisor } from "./lab-supervisor.js";

type Power = "node" | "isPoweredOn" | "powerOff" | "powerOn";
type Network = "hosts" | "partitions" | "linkOf" | "setLink";

/** What the handlers need of a supervisor. */
export interface FaultTargets
  extends Pick<LabSupervisor, Power | Network | "processNames" | "restart" | "checkHasClock" | "skewsMs">,
    Partial<Pick<LabSupervisor, "packets" | "checkIsOwn">> {
  readonly volumes?: VolumePower | undefined;
  process(
    name: string,
  ): Pick<SupervisedProcess, "kill" | "start" | "pause" | "resume" | "isRunning" | "isPaused" | "isKeptDown"> &
    Partial<Pick<SupervisedProcess, "release" | "observePause">>;
}

/** Drops what was not synced in the volumes of a node. */
export interface VolumePower {
  /** Stops the node's disks. They are cut once the node is off. */
  beginCut(fault: Fault<"power-off">): Promise<void>;
  /** The result of the last cut, once. After that, and for a node that was off already, it has no volumes. */
  takeCut(node: string): PowerCut;
}

/** Pauses all processes of a node. */
export interface NodeFreezer {
  freeze(node: string): Promise<void>;
  /** Does nothing to a node that is not frozen. */
  thaw(node: string): Promise<void>;
  isFrozen(node: string): boolean;
  /** If the node is frozen, stops its processes that were started or resumed meanwhile. */
  keepFrozen?(node: string): void;
  onPoweredOff?(node: string): void;
}

/** Clearing is retried forever, so a target that was removed meanwhile must count as success. */
async function unlessGone(clear: () => unknown): Promise<void> {
  try {
    await clear();
  } catch (error) {
    if (!(error instanceof LabError && error.code === "NOT_FOUND")) throw error;
  }
}

/** The components of a compact lab share processes. A process is paused, or held down, until the last of their faults ends. */
class Holders {
  readonly #names = new WeakMap<object, Set<string>>();

  /** Returns whether another component holds the process already. */
  add(process: object, name: string, isHeld: boolean): boolean {
    const names = (isHeld && this.#names.get(process)) || new Set<string>();
    this.#names.set(process, names.add(name));
    return names.size > 1;
  }

  /** Returns whether another component still holds the process. */
  delete(process: object, name: string): boolean {
    const names = this.#names.get(process);
    names?.delete(name);
    return names !== undefined && names.size > 0;
  }
}

/** `throttles` is absent on a node that joined a lab on another host. */
export function commonFaultHandlers(
  supervisor: FaultTargets,
  freezer: NodeFreezer,
  throttles: Pick<Throttles, "add" | "remove"> | undefined,
): FaultHandlers {
  const processes = (): string[] => supervisor.processNames;
  const hosts = (): string[] => supervisor.hosts.map(({ name }) => name);
  const nodes = (): string[] => supervisor.hosts.flatMap(({ name, kind }) => (kind === "node" ? [name] : []));
  const exists = (name: string): boolean => processes().includes(name);
  const isOff = (node: string): boolean => nodes().includes(node) && !supervisor.isPoweredOn(node);
  const lacksPower = (name: string): boolean => isOff(hostOf(name));
  const requirePower = (name: string): void => {
    if (lacksPower(name)) throw new Error(`${name} is not running: ${hostOf(name)} is powered off`);
  };
  /** A process of a paused node cannot stop gracefully. */
  const restart = (name: string): Promise<void> =>
    supervisor.restart(name, nodes().includes(hostOf(name)) && freezer.isFrozen(hostOf(name)) ? 0 : undefined);
  const { partitions } = supervisor;
  const counts = "packets" in supervisor;
  /** A process that another fault keeps down gets its clock when it starts. */
  const restartUnlessDown = async (name: string): Promise<void> => {
    if (!supervisor.process(name).isKeptDown && !lacksPower(name)) await restart(name);
  };
  const [holds, pauses] = [new Holders(), new Holders()];
  const isSameProcess = (one: string, other: string): boolean =>
    exists(one) && exists(other) && supervisor.process(one) === supervisor.process(other);
  return {
    kill: {
      targets: processes,
      isSameProcess,
      inject: async ({ target, signal = "SIGKILL", hold = false }) => {
        requirePower(target);
        const process = supervisor.process(target);
        if (!hold || !holds.add(process, target, process.isKeptDown)) await process.kill(signal, hold);
      },
      clear: ({ target }) =>
        unlessGone(() => {
          const process = supervisor.process(target);
          return (holds.delete(process, target) && process.isKeptDown) || process[lacksPower(target) ? "release" : "start"]?.();
        }),
      isActive: ({ target }) => exists(target) && supervisor.process(target).isKeptDown,
    },
    pause: {
      targets: () => [...processes(), ...nodes()],
      isSameProcess,
      inject: ({ target, hold = false }) => {
        if (!exists(target)) return freezer.freeze(target);
        requirePower(target);
        const process = supervisor.process(target);
        pauses.add(process, target, process.isPaused);
        return process.pause(hold);
      },
      clear: ({ target }) =>
        unlessGone(() => {
          if (!exists(target)) return freezer.thaw(target);
          const process = supervisor.process(target);
          if (pauses.delete(process, target) && process.isPaused) return;
          if (process.isRunning) process.resume();
          return freezer.keepFrozen?.(hostOf(target));
        }),
      isActive: ({ target }) =>
        exists(target) ? (supervisor.process(target).observePause?.() ?? supervisor.process(target).isPaused) : freezer.isFrozen(target),
    },
    restart: { targets: processes, inject: ({ target }) => restart(target), clear: async () => {} },
    "power-off": {
      targets: nodes,
      check: ({ target, graceful, lose }) => {
        supervisor.node(target);
        // Upstream's kubelet learns of a shutdown only from systemd, and does not announce its volumes.
        if (graceful) supervisor.checkIsOwn?.(`${target}/kubelet`, "A graceful power-off");
        if (lose !== undefined) supervisor.checkIsOwn?.(`${target}/kubelet`, "Losing unsynced writes");
      },
      inject: async (fault) => {
        const { target, graceful = false } = fault;
        if (graceful) await freezer.thaw(target);
        else if (!fault.keepCache) await supervisor.volumes?.beginCut(fault);
        await supervisor.powerOff(target, graceful);
        freezer.onPoweredOff?.(target);
      },
      clear: ({ target }) => unlessGone(() => isOff(target) && supervisor.powerOn(target)),
      isActive: ({ target }) => isOff(target),
      takeCut: ({ target, graceful, keepCache }) => (graceful || keepCache ? undefined : supervisor.volumes?.takeCut(target)),
    },
    partition: {
      targets: hosts,
      inject: (fault) => partitions.set(fault),
      clear: (fault) => partitions.delete(fault),
      isActive: (fault) => partitions.has(fault),
      countHits: counts ? (fault) => supervisor.packets?.countBlocked(partitions.linksOf(fault)) ?? {} : undefined,
    },
    ...linkHandlers({
      targets: hosts,
      check: async ({ type, target: host }) => {
        if (supervisor.hosts.some(({ name, kind }) => name === host && kind === "machine"))
          throw new Error(`${host} is on a remote host: inject the fault there`);
        if (type === "delay") await supervisor.packets?.checkDelay?.();
      },
      get: (host) => supervisor.linkOf(host),
      set: (host, quality) => unlessGone(() => supervisor.setLink(host, quality)),
      countHits: counts ? ({ type, target }) => supervisor.packets?.countPackets(target, countedPackets[type]) ?? {} : undefined,
    }),
    "clock-skew": {
      targets: processes,
      check: ({ target }) => supervisor.checkHasClock(target),
      inject: ({ target, skewMs }) => {
        supervisor.skewsMs.set(target, skewMs);
        return restartUnlessDown(target);
      },
      clear: ({ target }) => {
        supervisor.skewsMs.delete(target);
        return unlessGone(() => restartUnlessDown(target));
      },
    },
    ...(throttles && {
      throttle: {
        targets: () => processes().filter(canThrottle),
        check: ({ target }) => {
          if (exists(target) && !canThrottle(target))
            throw new Error(`Cannot throttle ${JSON.stringify(target)}: must be the scheduler, the controller-manager or a node's kubelet`);
          // A priority level without seats still admits one request at a time in kube-apiserver. Source: canAccommodateSeatsLocked.
          for (const name of processes()) if (name.startsWith("apiserver-")) supervisor.checkIsOwn?.(name, "The throttle fault");
        },
        inject: ({ target }) => throttles.add(target),
        clear: ({ target }) => throttles.remove(target),
      },
    }),
  };
}

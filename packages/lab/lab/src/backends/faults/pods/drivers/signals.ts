// Kills and pauses the containers of a pod.

import { randomUUID } from "node:crypto";
import { mkdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { attempt, ignoring, messageOf } from "@lenj/base";
import { type DeleteOptions, isConflict, isNotFound, resources } from "@lenj/client";
import type { FaultParameters } from "@lenj/faults";
import { holdDirectoryOf, killsDirectoryOf } from "@lenj/kubelet/holds";
import { LabError } from "../../../../api/errors.js";
import { areStopped } from "../../../../host/drivers/process-tree.js";
import { checkDamage, prepareDamage } from "./damage.js";
import { followContainers } from "./follow-containers.js";
import type { PodInjector } from "./pod-faults.js";
import { confirm, type FoundProcess, findProcesses, sendSignal, stopProcesses } from "./processes.js";
import { callMsMax, type RunningContainer, type RunningPod } from "./running-pod.js";
import type { Undo } from "./undo.js";

/** A stopped process also runs briefly when it exits, or when a tracer attaches. */
const runningPollsMax = 2;

const haveExited = (containers: readonly RunningContainer[]): boolean => containers.every(({ main }) => !main.isAlive);

/** Undefined if the fault is about whole containers. */
async function processesOf(pod: RunningPod, { container, process, match }: FaultParameters<"pause">): Promise<FoundProcess[] | undefined> {
  if (process === undefined && match !== undefined) throw new LabError("INVALID_ARGUMENT", "`match` needs `process`");
  if (process === undefined) return undefined;
  const pids = (await pod.requireContainers(container)).flatMap(({ main }) => main.pids());
  return findProcesses(pids, process, match);
}

const areGone = (processes: readonly FoundProcess[]): boolean => !processes.some(({ isAlive }) => isAlive());

/** Stops the processes until `own` is undone. `undo` ends if somebody resumes them. */
async function keepStopped(list: () => readonly number[], what: string, own: Undo, undo: Undo): Promise<void> {
  const pids = await stopProcesses(list, own);
  let runningPolls = 0;
  own.repeat(async () => void (runningPolls = areStopped(pids) ? 0 : runningPolls + 1));
  undo.endsWhen(() => runningPolls > runningPollsMax, `another process has resumed its ${what} with SIGCONT`);
}

export const kill: PodInjector<"kill"> = {
  check: checkDamage,
  async startOnIdle({ deletePod = false }, object, host) {
    if (deletePod) await forceDelete({ host, object });
    return deletePod;
  },
  async start(fault, pod, undo) {
    const { signal = "SIGKILL", hold = false, deletePod = false, container } = fault;
    const processes = await processesOf(pod, fault);
    if (processes !== undefined) {
      undo.signalledMs = performance.now();
      for (const { pid } of processes) sendSignal(pid, signal);
      if (signal === "SIGKILL") await confirm("the process to exit after SIGKILL", () => areGone(processes));
      return;
    }
    const send = (containers: readonly RunningContainer[]): void => {
      // A signal that can be handled goes only to the main process, as with `docker kill`.
      for (const { main } of containers)
        for (const pid of main.pids().slice(0, signal === "SIGKILL" ? undefined : 1)) sendSignal(pid, signal);
    };
    // Admission may refuse the deletion, and a fault that is refused must have no effect.
    if (deletePod) await forceDelete(pod, true);
    const damage = fault.damage === undefined ? undefined : await prepareDamage(fault, pod);
    const staysDown = hold || deletePod || damage !== undefined;
    if (staysDown) preventRestarts(pod, container, undo);
    const containers = await (staysDown ? pod.containers(container) : pod.requireContainers(container));
    undo.caveats.wasDown = containers.length === 0;
    if (hold) waiveBackoff(pod, containers);
    undo.signalledMs = performance.now();
    send(containers);
    // A program may ignore another signal, or take long to exit. The fault's time runs meanwhile.
    if (signal === "SIGKILL") await confirm("its containers to exit after SIGKILL", () => haveExited(containers));
    if (damage !== undefined)
      undo.caveats.damage = await damage().catch((cause: unknown) => {
        throw new LabError("ABORTED", `The containers of ${fault.target} were killed, but the damage failed: ${messageOf(cause)}`);
      });
    if (deletePod)
      await forceDelete(pod).catch((cause: unknown) => {
        throw new LabError("ABORTED", `The containers of ${fault.target} got ${signal}, but its deletion failed: ${messageOf(cause)}`);
      });
    if (hold && containers.length < pod.specsOf(container).length) {
      // The kubelet may have been starting one of the others.
      const untilMs = performance.now() + callMsMax;
      const signalled = new Set(containers.map(({ main }) => main.nodePid));
      undo.repeat(async () => {
        const late =
          performance.now() < untilMs ? (await pod.containers(container)).filter(({ main }) => !signalled.has(main.nodePid)) : [];
        send(late);
        for (const { main } of late) signalled.add(main.nodePid);
      });
    }
  },
};

export const pause: PodInjector<"pause"> = {
  async start(fault, pod, undo) {
    const { container, process: pattern } = fault;
    const processes = await processesOf(pod, fault);
    if (processes !== undefined) {
      undo.endsWhen(() => areGone(processes), `its process ${pattern} has exited`);
      return await keepStopped(() => processes.map(({ pid }) => pid), `process ${pattern}`, undo, undo);
    }
    await followContainers(pod, container, undo, async ({ name, main }, own) => {
      // A successor is not paused: the fault is over by then.
      if (undo.isOver) return;
      const guess = pod.specsOf(name)[0]?.livenessProbe ? ", perhaps after a failed liveness probe" : "";
      undo.endsWhen(() => !main.isAlive, `its container ${name} has exited${guess}`);
      await keepStopped(() => main.pids(), `container ${name}`, own, undo);
    });
  },
};

function waiveBackoff(pod: RunningPod, containers: readonly RunningContainer[]): void {
  const directory = `${pod.node}/root${killsDirectoryOf(pod.uid)}`;
  mkdirSync(directory, { recursive: true });
  for (const { name } of containers) writeFileSync(`${directory}/${name}`, "");
}

function preventRestarts(pod: RunningPod, container: string | undefined, undo: Undo): void {
  const directory = `${pod.node}/root${holdDirectoryOf(pod.uid)}`;
  const files = pod.specsOf(container).map(({ name }) => `${directory}/${name}.${randomUUID()}`);
  undo.add(() => {
    for (const file of files) rmSync(file, { force: true });
    attempt(() => rmdirSync(directory)); // Another fault may still use it.
  });
  mkdirSync(directory, { recursive: true });
  for (const file of files) writeFileSync(file, "");
}

async function forceDelete({ host, object }: Pick<RunningPod, "host" | "object">, dryRun = false): Promise<void> {
  const { namespace = "", name = "", uid = "" } = object.metadata ?? {};
  const options: DeleteOptions = { dryRun, gracePeriodSeconds: 0, preconditions: { uid }, signal: AbortSignal.timeout(callMsMax) };
  await host.client.delete(resources.pods, { namespace, name }, options).catch(ignoring(isNotFound, isConflict));
}

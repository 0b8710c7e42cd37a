import { randomUUID } from "node:crypto";
import { rmdirSync } from "node:fs";
import { attempt, KeyedLock } from "@lenj/base";
import { parseStartMessage, startGatesOf } from "@lenj/runtime/faults";
import { openGate } from "./gate.js";
import { MainProcess } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

/** In a row. The fault ends then. */
const failuresMax = 5;

/**
 * Applies a fault to the listed containers, and again to each one that starts later, which is found by polling. With `isGated`, Lenj's
 * runtime holds such a container until then, so that the fault affects its startup.
 */
export async function followContainers(
  pod: RunningPod,
  list: string | undefined,
  undo: Undo,
  apply: (container: RunningContainer, undo: Undo) => Promise<void>,
  { isGated = false }: { readonly isGated?: boolean } = {},
): Promise<void> {
  // Those that have yet to start, or are between two starts, are followed too.
  const applied = new Map<string, Undo | undefined>(pod.unfinishedSpecsOf(list).map(({ name = "" }) => [name, undefined]));
  const lock = new KeyedLock();
  let [failures, failure, isEnded] = [0, "", false];
  const start = (container: RunningContainer): Promise<void> =>
    lock.run(container.name, async () => {
      const former = applied.get(container.name);
      if (isEnded || former?.isOver === false) return;
      await former?.run();
      const own = new Undo();
      own.endsWhen(() => !container.main.isAlive);
      applied.set(container.name, own);
      await apply(container, own).catch((error: unknown) => {
        own.endsWhen(() => true);
        // The fault itself may have made the container exit.
        if (container.main.isAlive) throw error;
      });
    });
  const follow = (container: RunningContainer): Promise<unknown> =>
    start(container).then(
      () => (failures = 0),
      (error: Error) => ([failures, failure] = [failures + 1, error.message]),
    );
  undo.add(() => {
    isEnded = true;
    return Promise.all([...applied.keys()].map((name) => lock.run(name, async () => applied.get(name)?.run())));
  });
  if (isGated) await gateStarts(pod, async (container) => applied.has(container.name) && follow(container), undo);
  for (const container of await pod.requireContainers(list)) await start(container);
  undo.endsWhen(
    () => failures >= failuresMax,
    () => `it cannot be applied to a restarted container: ${failure}`,
  );
  // An init container is meant to exit, so it counts only if the fault has no other.
  const specs = pod.specsOf(list);
  const lasting = specs.filter((one) => one.restartPolicy === "Always" || pod.object.spec?.containers?.includes(one));
  const idleMs = new Map((lasting.length > 0 ? lasting : specs).map(({ name }) => [name, 0]));
  let polledMs = performance.now();
  undo.repeat(async () => {
    const awaited = [...applied].filter(([, own]) => own?.isOver !== false);
    const passedMs = Math.round(performance.now() - polledMs);
    polledMs += passedMs;
    for (const [name] of awaited) if (idleMs.has(name)) idleMs.set(name, (idleMs.get(name) ?? 0) + passedMs);
    undo.caveats.idleMs = Math.max(0, ...idleMs.values());
    if (awaited.length === 0) return;
    for (const [name, own] of awaited) await lock.run(name, async () => own?.run());
    for (const container of await pod.containers(awaited.map(([name]) => name).join(","))) await follow(container);
  });
}

async function gateStarts(pod: RunningPod, prepare: (container: RunningContainer) => Promise<unknown>, undo: Undo): Promise<void> {
  const directory = `${pod.node}/root${startGatesOf(pod.sandboxID)}`;
  undo.add(() => attempt(() => rmdirSync(directory))); // Another fault may still use it.
  const onStart = (message: string): Promise<unknown> => {
    const { id, name, pid } = parseStartMessage(message);
    return prepare({ id, name, main: new MainProcess(`${pod.node}/root`, pid) });
  };
  await openGate(`${directory}/${randomUUID().slice(0, 8)}`, onStart, undo);
}

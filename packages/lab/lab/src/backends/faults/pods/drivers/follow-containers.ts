import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

/** In a row. The fault ends then. */
const failuresMax = 5;

/** Applies a fault to the listed containers, and again to each one that starts later, which is found by polling. */
export async function followContainers(
  pod: RunningPod,
  list: string | undefined,
  undo: Undo,
  apply: (container: RunningContainer, undo: Undo) => Promise<void>,
): Promise<void> {
  // Those that have yet to start, or are between two starts, are followed too.
  const applied = new Map<string, Undo | undefined>(pod.unfinishedSpecsOf(list).map(({ name = "" }) => [name, undefined]));
  const start = async (container: RunningContainer): Promise<void> => {
    const own = new Undo();
    own.endsWhen(() => !container.main.isAlive);
    applied.set(container.name, own);
    await apply(container, own).catch((error: unknown) => {
      own.endsWhen(() => true);
      // The fault itself may have made the container exit.
      if (container.main.isAlive) throw error;
    });
  };
  undo.add(() => Promise.all([...applied.values()].map((own) => own?.run())));
  for (const container of await pod.requireContainers(list)) await start(container);
  let [failures, failure] = [0, ""];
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
    for (const [, own] of awaited) await own?.run();
    for (const container of await pod.containers(awaited.map(([name]) => name).join(",")))
      await start(container).then(
        () => (failures = 0),
        (error: Error) => ([failures, failure] = [failures + 1, error.message]),
      );
  });
}

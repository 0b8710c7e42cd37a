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
  // Those that are between two starts now are followed too.
  const regular = pod.specsOf(list).filter((spec) => pod.object.spec?.containers?.includes(spec));
  const applied = new Map<string, Undo | undefined>(regular.map(({ name = "" }) => [name, undefined]));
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
  undo.repeat(async () => {
    for (const [name, own] of applied) {
      if (own?.isOver === false) continue;
      await own?.run();
      for (const container of await pod.containers(name))
        await start(container).then(
          () => (failures = 0),
          (error: Error) => ([failures, failure] = [failures + 1, error.message]),
        );
    }
  });
}

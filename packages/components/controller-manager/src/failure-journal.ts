// The controller manager's journal. It holds only the reconciles that are failing now, so every read returns all of them.
import type { Clock } from "@lenj/base";
import type { FailingReconcile, JournalReader } from "@lenj/base/journal";
import type { Controller } from "./controller-context.js";

/** Of each controller; the cluster's faults come first. */
const entriesMax = 200;

export function failureJournal(controllers: () => readonly Controller[], clock: Clock): JournalReader<FailingReconcile> {
  const failuresOf = (controller: Controller): FailingReconcile[] =>
    (controller.failing?.() ?? []).toSorted((a, b) => Number(b.isClusterFault) - Number(a.isClusterFault)).slice(0, entriesMax);
  return {
    read: () => ({
      entries: controllers()
        .flatMap(failuresOf)
        .map((failure) => ({ ...failure, timeMs: clock.wallMs() })),
      cursor: "",
    }),
  };
}

// What a fault's selectors meant, but the fault did not cover.
import type { Fault } from "@lenj/faults";
import { abridge } from "../judge/findings.js";
import type { PlannedFault } from "../schedule.js";
import { watchLatePods, watchSkippedPods } from "./late-pods.js";
import type { RunPorts } from "./ports.js";

interface Injected {
  readonly name: string;
  readonly faults: readonly Fault[];
  /** Of those that last. */
  readonly ids: readonly string[];
  /** The pods that were not selected because they had no running container. */
  readonly skipped: readonly string[];
}

interface Gaps {
  readonly notChecked: string[];
  readonly unproven: string[];
  readonly latePeers: string | undefined;
}

/** Call it after the injection, and its result when the fault ends. */
export function watchSelectionGaps(planned: PlannedFault, { name, faults, ids, skipped }: Injected, ports: RunPorts): () => Gaps {
  const { pods, allow, path } = planned;
  const kind = planned.chaos?.kind ?? planned.key;
  const findLatePods = ids.length > 0 ? watchLatePods(planned, faults, ids, ports) : undefined;
  const mustCoverAll = ids.length > 0 && path[0] === "faults" && !allow?.includes("no-hits");
  const findReturned = pods && mustCoverAll && skipped.length > 0 ? watchSkippedPods(pods, skipped, ports) : undefined;
  return () => {
    const [late, returned] = [findLatePods?.(), findReturned?.()];
    const notChecked = [abridge(skipped, 3).join(", "), late?.targets].flatMap((names) =>
      names && names !== returned ? `${kind} of ${names} (not among the running pods when the fault made its selection)` : [],
    );
    const miss = `the fault "${name}" missed ${returned}, which had no running container at its selection, and then ran during it.`;
    return { notChecked, unproven: returned ? [`${miss} If that is expected, add \`allow: no-hits\`.`] : [], latePeers: late?.peers };
  };
}

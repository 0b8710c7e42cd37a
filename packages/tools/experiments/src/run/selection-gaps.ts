// What a fault's selectors meant, but the fault did not cover.
import type { Fault } from "@lenj/faults";
import { abridge } from "../judge/findings.js";
import type { PlannedFault } from "../schedule.js";
import { hasCommand, takesAll } from "./down-pods.js";
import { watchLatePods, watchSkippedPods } from "./late-pods.js";
import type { RunPorts } from "./ports.js";
import { findSparedPods } from "./terminating-pods.js";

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
export function watchSelectionGaps(planned: PlannedFault, { name, faults, ids, skipped }: Injected, ports: RunPorts): () => Promise<Gaps> {
  const { pods, peers, allow, path } = planned;
  const kind = planned.chaos?.kind ?? planned.key;
  const terminating = pods ? findSparedPods(pods, faults, ports) : [];
  const findLatePods = ids.length > 0 ? watchLatePods(planned, faults, ids, ports) : undefined;
  const mustCoverAll = ids.length > 0 && path[0] === "faults" && !allow?.includes("no-hits");
  const findReturned = pods && mustCoverAll && skipped.length > 0 ? watchSkippedPods(pods, skipped, ports) : undefined;
  return async () => {
    const [late, returned] = [findLatePods?.(), findReturned?.()];
    const spared = await terminating;
    const notChecked = [
      ...[abridge(skipped, 3).join(", "), late?.targets].map(
        (names) => names && names !== returned && `${kind} of ${names} (not among the running pods when the fault made its selection)`,
      ),
      (late?.isIncomplete || !spared) && `whether further pods came to match the fault "${name}" (the API did not always respond)`,
      ...abridge(spared ?? [], 3).map(
        (pod) => `${kind} of ${pod} (it was Terminating, so it was not selected, but may have served the load)`,
      ),
      pods &&
        takesAll(pods) &&
        hasCommand(pods) &&
        `whether other pods matched the fault "${name}" (its command ran only once, and a timeout counts as no match)`,
      late &&
        peers &&
        hasCommand(peers) &&
        `whether other pods came to match the \`from\` of the fault "${name}" (its command ran only once)`,
      late?.replacements && `the first second of the new peer ${late.replacements} (the fault "${name}" may take that long to follow it)`,
    ].flatMap((text) => text || []);
    const miss = `the fault "${name}" missed ${returned}, which had no running container at its selection, and then ran during it.`;
    return { notChecked, unproven: returned ? [`${miss} If that is expected, add \`allow: no-hits\`.`] : [], latePeers: late?.peers };
  };
}

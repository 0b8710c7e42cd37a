// A fault's pods are selected once. This notices further pods that match its selectors while it lasts, as after a scale-up or in a rollout.
import { singleFlight } from "@lenj/base";
import type { Fault, PodSelection } from "@lenj/faults";
import type { LabError } from "@lenj/lab";
import { abridge } from "../judge/findings.js";
import type { RunPorts } from "./ports.js";
import { repeat } from "./waiting.js";

const pollMs = 1_000;
const unseenMsMax = 3 * pollMs;

const isWhole = (selection: PodSelection | undefined, pick: string): selection is PodSelection =>
  selection !== undefined && (selection.pick ?? pick) === "all" && !selection.where?.length && !selection.namedBy?.length;

/** Returns a function that ends the watch, with the names of the pods that `selection` has gained beyond those that are `known`. */
function watchSelection(
  selection: PodSelection,
  known: ReadonlySet<string>,
  { lab, clock }: Pick<RunPorts, "lab" | "clock">,
): () => { names: string; isIncomplete: boolean } {
  const late = new Set<string>();
  let previous: readonly string[] = [];
  let knownCount: number | undefined;
  let [seenMs, unseenMs] = [clock.monotonicMs(), 0];
  const poll = singleFlight(async () => {
    const pods = await lab.selectPods({ ...selection, pick: "all" }).catch(({ code }: LabError) => (code === "NOT_FOUND" ? [] : undefined));
    if (pods === undefined) return;
    [seenMs, unseenMs] = [clock.monotonicMs(), Math.max(unseenMs, clock.monotonicMs() - seenMs)];
    knownCount = Math.max(knownCount ?? 0, pods.filter((pod) => known.has(pod)).length);
    // The lab hands a deleted peer's part to its replacement, within about one interval.
    const fresh = pods.length > knownCount ? pods.filter((pod) => !known.has(pod)) : [];
    for (const pod of fresh) if (previous.includes(pod)) late.add(pod);
    previous = fresh;
  });
  void poll();
  const timer = repeat(clock, pollMs, poll);
  return () => {
    timer.cancel();
    return { names: abridge([...late], 3).join(", "), isIncomplete: Math.max(unseenMs, clock.monotonicMs() - seenMs) > unseenMsMax };
  };
}

/** Call it when `faults` have been injected, and its result when they end. */
export function watchLatePods(
  { pods, peers }: { readonly pods?: PodSelection; readonly peers?: PodSelection },
  faults: readonly Fault[],
  ports: Pick<RunPorts, "lab" | "clock">,
): () => { targets: string; peers: string; isIncomplete: boolean } {
  const known = new Set(faults.flatMap((fault) => [fault.target, ...(("from" in fault && fault.from?.split(",")) || [])]));
  const ofTargets = isWhole(pods, "one") ? watchSelection(pods, known, ports) : undefined;
  const ofPeers = isWhole(peers, "all") ? watchSelection(peers, known, ports) : undefined;
  return () => {
    const found = [ofTargets?.(), ofPeers?.()];
    return { targets: found[0]?.names ?? "", peers: found[1]?.names ?? "", isIncomplete: found.some((one) => one?.isIncomplete) };
  };
}

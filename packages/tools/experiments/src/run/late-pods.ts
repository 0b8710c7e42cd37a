// A fault's pods are selected once. This notices further pods that match its selectors while it lasts, as after a scale-up or in a rollout.
import { singleFlight } from "@lenj/base";
import { type Chaos, listMatchingPods } from "@lenj/chaos-mesh";
import { objectName } from "@lenj/client";
import type { Fault, PodSelection } from "@lenj/faults";
import type { LabError } from "@lenj/lab";
import { abridge } from "../judge/findings.js";
import type { PlannedFault } from "../schedule.js";
import type { RunPorts } from "./ports.js";
import { repeat, withDeadline } from "./waiting.js";

const pollMs = 1_000;
const unseenMsMax = 3 * pollMs;

type Ports = Pick<RunPorts, "lab" | "client" | "clock">;
/** The running pods that match now, as targets. Undefined if the API does not respond. */
type Lister = () => Promise<readonly string[] | undefined>;

/** These two are undefined unless the selection takes all pods that match. */
function listerOf(selection: PodSelection | undefined, pick: string, { lab }: Ports): Lister | undefined {
  if (!selection || !["all", "100%"].includes(selection.pick ?? pick) || selection.where?.length || selection.namedBy?.length)
    return undefined;
  return () => lab.selectPods({ ...selection, pick: "all" }).catch(({ code }: LabError) => (code === "NOT_FOUND" ? [] : undefined));
}

function chaosListerOf(selection: Chaos["peers"], namespace: string, { client, clock }: Ports): Lister | undefined {
  if (selection?.mode !== "all" && !(selection?.mode === "fixed-percent" && selection.value === "100")) return undefined;
  return () =>
    withDeadline(clock, unseenMsMax, (signal) => listMatchingPods(selection, namespace, { client, signal })).then(
      (pods) => pods.flatMap((pod) => (pod.status?.phase === "Running" && !pod.metadata.deletionTimestamp ? `pod/${objectName(pod)}` : [])),
      () => undefined,
    );
}

/** Returns a function that ends the watch, with the names of the pods that `list` has gained beyond those that are `known`. */
function watchSelection(
  list: Lister,
  known: ReadonlySet<string>,
  { clock }: Ports,
): () => { additional: string; all: string; isIncomplete: boolean } {
  const [late, all] = [new Set<string>(), new Set<string>()];
  let previous: readonly string[] = [];
  let knownCount: number | undefined;
  let [seenMs, unseenMs] = [clock.monotonicMs(), 0];
  const poll = singleFlight(async () => {
    const pods = await list();
    if (pods === undefined) return;
    [seenMs, unseenMs] = [clock.monotonicMs(), Math.max(unseenMs, clock.monotonicMs() - seenMs)];
    knownCount = Math.max(knownCount ?? 0, pods.filter((pod) => known.has(pod)).length);
    for (const pod of pods) if (!known.has(pod)) all.add(pod);
    // The lab hands a deleted peer's part to its replacement, within about one interval.
    const fresh = pods.length > knownCount ? pods.filter((pod) => !known.has(pod)) : [];
    for (const pod of fresh) if (previous.includes(pod)) late.add(pod);
    previous = fresh;
  });
  void poll();
  const timer = repeat(clock, pollMs, poll);
  return () => {
    timer.cancel();
    return {
      additional: abridge([...late], 3).join(", "),
      all: abridge([...all], 3).join(", "),
      isIncomplete: Math.max(unseenMs, clock.monotonicMs() - seenMs) > unseenMsMax,
    };
  };
}

/** Call it when `faults` have been injected, and its result when they end. */
export function watchLatePods(
  { pods, peers, chaos }: Pick<PlannedFault, "pods" | "peers" | "chaos">,
  faults: readonly Fault[],
  ports: Ports,
): () => { targets: string; peers: string; replacements: string; isIncomplete: boolean } {
  const known = new Set(faults.flatMap((fault) => [fault.target, ...(("from" in fault && fault.from?.split(",")) || [])]));
  const listers = chaos
    ? [chaos.selection, chaos.peers].map((one) => chaosListerOf(one, chaos.namespace, ports))
    : [listerOf(pods, "one", ports), listerOf(peers, "all", ports)];
  const [ofTargets, ofPeers] = listers.map((list) => list && watchSelection(list, known, ports));
  return () => {
    const found = [ofTargets?.(), ofPeers?.()];
    return {
      targets: found[0]?.all ?? "",
      peers: found[1]?.additional ?? "",
      replacements: found[1]?.additional === "" ? found[1].all : "",
      isIncomplete: found.some((one) => one?.isIncomplete),
    };
  };
}

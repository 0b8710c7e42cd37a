// A fault's pods are selected once. This notices the pods that it should have covered, and that run while it lasts.
import { singleFlight } from "@lenj/base";
import { type Chaos, listMatchingPods } from "@lenj/chaos-mesh";
import { objectName } from "@lenj/client";
import type { Fault, PodSelection } from "@lenj/faults";
import type { LabError } from "@lenj/lab";
import { abridge } from "../judge/findings.js";
import type { PlannedFault } from "../schedule.js";
import { hasCommand, takesAll } from "./down-pods.js";
import type { RunPorts } from "./ports.js";
import { repeat, withDeadline } from "./waiting.js";

const pollMs = 1_000;
const listTimeoutMs = 3 * pollMs;

type Ports = Pick<RunPorts, "lab" | "client" | "clock">;
/** The running pods that match now, as targets. Undefined if the API does not respond. */
type Lister = () => Promise<readonly string[] | undefined>;

/** These two are undefined unless the selection takes all pods that match. */
function listerOf(selection: PodSelection | undefined, { lab }: Ports): Lister | undefined {
  if (!selection || !takesAll({ pick: "all", ...selection }) || hasCommand(selection)) return undefined;
  return () => lab.selectPods({ ...selection, pick: "all" }).catch(({ code }: LabError) => (code === "NOT_FOUND" ? [] : undefined));
}

function chaosListerOf(selection: Chaos["peers"], namespace: string, { client, clock }: Ports): Lister | undefined {
  if (selection?.mode !== "all" && !(selection?.mode === "fixed-percent" && selection.value === "100")) return undefined;
  return () =>
    withDeadline(clock, listTimeoutMs, (signal) => listMatchingPods(selection, namespace, { client, signal })).then(
      (pods) => pods.flatMap((pod) => (pod.status?.phase === "Running" && !pod.metadata.deletionTimestamp ? `pod/${objectName(pod)}` : [])),
      () => undefined,
    );
}

/** Returns a function that ends the watch, with the pods that `list` has gained beyond those that are `known`. */
function watchSelection(list: Lister, known: ReadonlySet<string>, ids: readonly string[], { lab, clock }: Ports): () => string {
  const [missed, followed] = [new Set<string>(), new Set<string>()];
  let previous: readonly string[] = [];
  const poll = singleFlight(async () => {
    const fresh = (await list())?.filter((pod) => !known.has(pod) && !followed.has(pod));
    if (fresh === undefined) return;
    const reports = fresh.length > 0 && ids.length > 0 ? await lab.faults({ ids, includeEnded: true }).catch(() => []) : [];
    // The lab hands a deleted peer's part to its replacement, within about one interval.
    for (const pod of fresh)
      if (reports.some(({ newPeers }) => newPeers?.split(",").includes(pod))) followed.add(pod);
      else if (previous.includes(pod)) missed.add(pod);
    previous = fresh;
  });
  void poll();
  const timer = repeat(clock, pollMs, poll);
  return () => {
    timer.cancel();
    return abridge([...missed], 3).join(", ");
  };
}

/** Its result ends the watch, and names those of the `skipped` pods that have run meanwhile. */
export function watchSkippedPods(selection: PodSelection, skipped: readonly string[], ports: Ports): () => string {
  const list = listerOf({ ...selection, where: [], namedBy: [] }, ports);
  return watchSelection(async () => (await list?.())?.filter((pod) => skipped.includes(pod)), new Set(), [], ports);
}

/** Its result ends the watch, and names the pods that have come to match the peers of `faults`. */
export function watchLatePeers(
  { peers, chaos }: Pick<PlannedFault, "peers" | "chaos">,
  faults: readonly Fault[],
  ids: readonly string[],
  ports: Ports,
): () => string {
  const known = new Set(faults.flatMap((fault) => [fault.target, ...(("from" in fault && fault.from?.split(",")) || [])]));
  const list = chaos ? chaosListerOf(chaos.peers, chaos.namespace, ports) : listerOf(peers, ports);
  return list === undefined ? () => "" : watchSelection(list, known, ids, ports);
}

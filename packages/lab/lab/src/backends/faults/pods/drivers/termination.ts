// A fault lasts on a deleted pod while that is Terminating. But the pod gets no new traffic, and its replacement does not have the fault.
import { SystemClock, SystemRandom } from "@lenj/base";
import { InformerFactory, resources } from "@lenj/client";
import type { RunningPod } from "./running-pod.js";
import type { Undo } from "./undo.js";

/** Keeps `terminatingMs` up to date, unless the fault was aimed at a Terminating pod. */
export function timeTermination({ host, object }: RunningPod, undo: Undo): void {
  const { namespace = "", name, uid, deletionTimestamp } = object.metadata ?? {};
  if (deletionTimestamp !== undefined) return;
  const informers = new InformerFactory({ client: host.client, clock: new SystemClock(), random: new SystemRandom() });
  let deletedMs: number | undefined;
  const onDelete = (): void => void (deletedMs ??= performance.now());
  const onAdd = ({ metadata }: typeof object): void => void ((metadata?.uid !== uid || metadata?.deletionTimestamp) && onDelete());
  informers
    .informer<typeof object>(resources.pods, { namespace, fieldSelector: `metadata.name=${name}` })
    .addHandler({ onAdd, onUpdate: (_, pod) => onAdd(pod), onDelete });
  informers.start();
  // Clearing must not wait for the API server.
  undo.add(() => void informers.close());
  undo.repeat(async () => {
    if (deletedMs !== undefined) undo.caveats.terminatingMs = Math.round(performance.now() - deletedMs);
  });
}

// A fault lasts on a deleted pod while that is Terminating. But the pod gets no new traffic, and its replacement does not have the fault.
import { singleFlight } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import { type Fault, parsePodTarget } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import type { RunPorts } from "./ports.js";
import { repeat, withDeadline } from "./waiting.js";

const [pollMs, listTimeoutMs] = [1_000, 2_000];

/** Call it when `faults` have been injected. Its result ends the watch, with a target that has since been Terminating for a second or more. */
export function watchDeletions(faults: readonly Fault[], { client, clock }: Pick<RunPorts, "client" | "clock">): () => string | undefined {
  const targets = new Set(faults.map(({ target }) => target));
  const namespaces = new Set([...targets].flatMap((target) => parsePodTarget(target)?.namespace ?? []));
  // A fault may be aimed at a pod that is already Terminating.
  const wasKept = new Set<string>();
  const deleted = new Set<string>();
  let found: string | undefined;
  const poll = singleFlight(async () => {
    const lists = await withDeadline(clock, listTimeoutMs, (signal) =>
      Promise.all([...namespaces].map((namespace) => client.list<corev1.Pod>(resources.pods, { namespace, signal }))),
    ).catch(() => []);
    for (const pod of lists.flatMap(({ items }) => items)) {
      const target = `pod/${objectName(pod)}`;
      if (!targets.has(target)) continue;
      if (pod.metadata?.deletionTimestamp === undefined) wasKept.add(target);
      else if (deleted.has(target)) found ??= target;
      else if (wasKept.has(target)) deleted.add(target);
    }
  });
  void poll();
  const timer = repeat(clock, pollMs, poll);
  return () => {
    timer.cancel();
    return found;
  };
}

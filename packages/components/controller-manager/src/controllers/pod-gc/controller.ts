// Pod garbage collection: looks every so often for pods that no kubelet will ever clean up.
// A periodic loop, not a defineController: it decides on all pods at once, so there is no name to reconcile.
import { isNotFound, objectName, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { makePeriodicLoop } from "../../make-loop.js";
import { type Collected, missingNodes, planCollection } from "./plan.js";

const PERIOD_MS = 20_000;
/** A node may be missing from a stale cache only. */
const QUARANTINE_MS = 40_000;
const atOnce = 32;

export function createPodGCController(context: ControllerContext): Controller {
  const { client, clock, config, logger } = context;
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const missingSinceMs = new Map<string, number>();
  const collect = async ({ pod, because, status }: Collected, signal: AbortSignal): Promise<void> => {
    logger.info("Garbage collecting pod", { pod: objectName(pod), because });
    const { namespace = "", name = "", uid = "" } = pod.metadata ?? {};
    const key = { namespace, name };
    try {
      if (status !== undefined) {
        const body = { metadata: { uid }, status };
        await client.patch(resources.pods, key, { type: "strategic", body }, { subresource: "status", signal });
      }
      await client.delete(resources.pods, key, { gracePeriodSeconds: 0, preconditions: { uid }, signal });
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  };
  /** The watch may have stalled for longer than the quarantine. */
  const isGone = (name: string, signal: AbortSignal): Promise<boolean> =>
    client.get(resources.nodes, { name }, { signal }).then(() => false, isNotFound);
  return makePeriodicLoop(context, {
    name: "gc_pods",
    periodMs: PERIOD_MS,
    caches: [pods, nodes],
    work: async (signal) => {
      const observed = {
        pods: pods.lister.list(),
        nodes: new Map(nodes.lister.list().map((node) => [objectName(node), node])),
        terminatedMax: config.terminatedPodGCThreshold,
        nowMs: clock.wallMs(),
      };
      const missing = missingNodes(observed);
      for (const name of missingSinceMs.keys()) if (!missing.has(name)) missingSinceMs.delete(name);
      for (const name of missing) if (!missingSinceMs.has(name)) missingSinceMs.set(name, clock.monotonicMs());
      const goneNodes = new Set<string>();
      for (const [name, sinceMs] of missingSinceMs)
        if (clock.monotonicMs() - sinceMs >= QUARANTINE_MS && (await isGone(name, signal))) goneNodes.add(name);
      const collected = planCollection({ ...observed, goneNodes });
      // One pod that cannot be deleted must not keep the others.
      const errors: unknown[] = [];
      for (let from = 0; from < collected.length; from += atOnce)
        await Promise.all(
          collected.slice(from, from + atOnce).map((one) => collect(one, signal).catch((error: unknown) => errors.push(error))),
        );
      if (errors.length > 0) throw errors[0];
    },
  });
}

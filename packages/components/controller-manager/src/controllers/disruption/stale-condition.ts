// A pod that was to be disrupted and lives on two minutes later says so no more.
// Source: pkg/controller/disruption syncStalePodDisruption.

import { formatTime } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isPodActive } from "../../core/pod-state.js";

const STALE_AFTER_MS = 120_000;

export function createStaleDisruptionController(context: ControllerContext): Controller {
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  return defineController(context, {
    name: "disruption_stale_pod",
    component: "controllermanager",
    resource: resources.pods,
    apiVersion: "v1",
    kind: "Pod",
    watches: [watch(pods, (pod) => (disruptionOf(pod) === undefined ? [] : itself(pod)))],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      return object === undefined ? undefined : { object, nowMs: context.clock.wallMs() };
    },
    plan: planStaleDisruption,
  });
}

export function planStaleDisruption({ object, nowMs }: { readonly object: corev1.Pod; readonly nowMs: number }): Plan {
  const condition = disruptionOf(object);
  if (condition === undefined) return {};
  const leftMs = Date.parse(condition.lastTransitionTime ?? "") + STALE_AFTER_MS - nowMs;
  if (leftMs > 0) return { requeueAfterMs: leftMs };
  const cleared: corev1.PodCondition = {
    type: "DisruptionTarget",
    status: "False",
    lastTransitionTime: formatTime(nowMs),
    observedGeneration: object.metadata?.generation,
  };
  const conditions = (object.status?.conditions ?? []).map((known) => (known.type === cleared.type ? cleared : known));
  return { status: () => ({ ...object.status, conditions }) };
}

/** The kubelet may take as long as it likes to end a pod that it disrupts itself. */
function disruptionOf(pod: corev1.Pod): corev1.PodCondition | undefined {
  const condition = pod.status?.conditions?.find(({ type }) => type === "DisruptionTarget");
  const isOpen = isPodActive(pod) && condition?.status === "True" && condition.reason !== "TerminationByKubelet";
  return isOpen ? condition : undefined;
}

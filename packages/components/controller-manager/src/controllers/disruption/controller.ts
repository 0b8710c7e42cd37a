// Disruption controller: keeps the status by which the api-server allows or refuses evictions.
import { compileLabelSelector } from "@lenj/apimachinery";
import { objectName, referenceTo, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, policyv1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { isByScale, planBudget } from "./plan.js";
import { ScaleReader } from "./pod-scale.js";
import { createStaleDisruptionController } from "./stale-condition.js";

export function createDisruptionController(context: ControllerContext): Controller {
  return joinControllers("disruption", [createBudgetController(context), createStaleDisruptionController(context)]);
}

function createBudgetController(context: ControllerContext): Controller {
  const budgets = context.informers.informer<policyv1.PodDisruptionBudget>(resources.podDisruptionBudgets);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const scales = new ScaleReader(context);
  const selects = ({ spec }: policyv1.PodDisruptionBudget, pod: corev1.Pod): boolean =>
    spec?.selector !== undefined && compileLabelSelector(spec.selector).matches(pod.metadata?.labels);
  const loop = defineController(context, {
    name: "disruption",
    component: "controllermanager",
    resource: resources.podDisruptionBudgets,
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    watches: [watch(budgets, itself), watch(pods), ...scales.caches.map((cache) => watch(cache))],
    observe: async (name, signal) => {
      const object = budgets.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "" } = object.metadata ?? {};
      const selected = pods.lister.list(namespace).filter((pod) => selects(object, pod));
      return {
        object,
        pods: selected,
        ...(await scales.read(isByScale(object) ? selected : [], signal)),
        nowMs: context.clock.wallMs(),
      };
    },
    plan: planBudget,
  });
  const recorder = context.recorder("controllermanager");
  // As upstream, only a pod's new labels count: a budget that loses a pod to a change of labels keeps its status until its next event.
  const onPod = (pod: corev1.Pod): void => {
    const { namespace = "", name = "" } = pod.metadata ?? {};
    const [first, ...others] = budgets.lister.list(namespace).filter((budget) => selects(budget, pod));
    if (first === undefined) return;
    for (const budget of [first, ...others]) loop.queue.add(objectName(budget));
    if (others.length === 0) return;
    const message = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets.  Chose "${first.metadata?.name ?? ""}" arbitrarily.`;
    recorder.event(referenceTo(pod, { apiVersion: "v1", kind: "Pod" }), "Warning", "MultiplePodDisruptionBudgets", message);
  };
  pods.addHandler({ onAdd: onPod, onUpdate: (_, pod) => onPod(pod), onDelete: onPod });
  return loop;
}

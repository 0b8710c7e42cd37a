// Disruption controller: keeps the status by which the api-server allows or refuses evictions.
import { compileLabelSelector } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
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
  const budgetsOf = (pod: corev1.Pod): policyv1.PodDisruptionBudget[] =>
    budgets.lister.list(pod.metadata?.namespace).filter((budget) => selects(budget, pod));
  return defineController(context, {
    name: "disruption",
    component: "controllermanager",
    resource: resources.podDisruptionBudgets,
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    watches: [watch(budgets, itself), watch(pods, (pod) => budgetsOf(pod).map(objectName)), ...scales.caches.map((cache) => watch(cache))],
    observe: async (name, signal) => {
      const object = budgets.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "" } = object.metadata ?? {};
      const selected = pods.lister.list(namespace).filter((pod) => selects(object, pod));
      const isAlone = budgets.lister.list(namespace).length === 1;
      const isFirst = (pod: corev1.Pod): boolean => {
        const names = budgetsOf(pod).map(objectName).sort();
        return names.length > 1 && names[0] === name;
      };
      return {
        object,
        pods: selected,
        sharedPods: isAlone ? [] : selected.filter(isFirst),
        ...(await scales.read(isByScale(object) ? selected : [], signal)),
        nowMs: context.clock.wallMs(),
      };
    },
    plan: planBudget,
  });
}

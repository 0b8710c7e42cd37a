// Endpoints controller: keeps the Endpoints object of every Service with a selector.
//
// EP1. Creating or changing Endpoints starts no reconcile. They may therefore be created before their Service, and an edit lasts until the
//      Service or one of its pods changes.
// EP2. A reconcile that finds no Service deletes the Endpoints. At a start, all Endpoints are reconciled, except leader election locks.
// Source: pkg/controller/endpoint/endpoints_controller.go.
import { compileLabelMap } from "@lenj/apimachinery";
import { objectName, parseObjectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { selectsPods } from "../endpointslice/endpoint.js";
import { enqueuePodChanges } from "../endpointslice/pod-changes.js";
import { TriggerTimes } from "../endpointslice/trigger-times.js";
import { isLeaderLock, planEndpointsWrite } from "./plan.js";

export function createEndpointsController(context: ControllerContext): Controller {
  const services = context.informers.informer<corev1.Service>(resources.services);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const endpoints = context.informers.informer<corev1.Endpoints>(resources.endpoints);
  const triggerTimes = new TriggerTimes();
  const selects = (service: corev1.Service, pod: corev1.Pod): boolean =>
    selectsPods(service) && compileLabelMap(service.spec?.selector).matches(pod.metadata?.labels);
  const loop = defineController(context, {
    name: "endpoint",
    component: "endpoint-controller",
    resource: resources.services,
    apiVersion: "v1",
    kind: "Service",
    workers: context.config.concurrentEndpointSyncs,
    retriesMax: 15,
    watches: [watch(services, itself), watch(pods), watch(endpoints, itself, { predicate: (_, after) => after === undefined })],
    observe: (name) => {
      const service = services.lister.getByKey(name);
      const existing = endpoints.lister.getByKey(name);
      if (service === undefined) {
        triggerTimes.forget(name);
        return { object: { metadata: parseObjectName(name) }, service, pods: [], existing, triggerTime: undefined };
      }
      const selected = pods.lister.list(service.metadata?.namespace).filter((pod) => selects(service, pod));
      return { object: service, service, pods: selected, existing, triggerTime: triggerTimes.earliest(service, selected) };
    },
    plan: planEndpointsWrite,
    onReconciled: ({ service, pods: selected }, { isSuccess }) => {
      if (isSuccess && service !== undefined && selectsPods(service)) triggerTimes.onPublished(service, selected);
    },
  });
  enqueuePodChanges(pods, services, loop);
  endpoints.addHandler({
    onAdd: (object, isInInitialList) => {
      if (isInInitialList && !isLeaderLock(object)) loop.queue.add(objectName(object));
    },
  });
  return loop;
}

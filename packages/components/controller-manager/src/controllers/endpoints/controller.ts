// Endpoints controller: keeps the Endpoints object of every Service with a selector.
import { compileLabelMap } from "@lenj/apimachinery";
import { objectName, parseObjectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { hasEndpointChanged } from "../endpointslice/endpoint.js";
import { planEndpointsWrite } from "./plan.js";

/** Changes of many pods of one Service are taken together. */
const BATCH_MS = 50;

export function createEndpointsController(context: ControllerContext): Controller {
  const services = context.informers.informer<corev1.Service>(resources.services);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const endpoints = context.informers.informer<corev1.Endpoints>(resources.endpoints);
  const selects = ({ spec }: corev1.Service, pod: corev1.Pod): boolean =>
    Object.keys(spec?.selector ?? {}).length > 0 && compileLabelMap(spec?.selector).matches(pod.metadata?.labels);
  const servicesOf = (pod: corev1.Pod): readonly string[] =>
    services.lister
      .list(pod.metadata?.namespace)
      .filter((service) => selects(service, pod))
      .map(objectName);
  return defineController(context, {
    name: "endpoint",
    component: "endpoint-controller",
    resource: resources.services,
    apiVersion: "v1",
    kind: "Service",
    workers: context.config.concurrentEndpointSyncs,
    watches: [
      watch(services, itself),
      watch(pods, servicesOf, { predicate: hasEndpointChanged, batchMs: BATCH_MS }),
      watch(endpoints, itself),
    ],
    observe: (name) => {
      const service = services.lister.getByKey(name);
      return {
        object: service ?? { metadata: parseObjectName(name) },
        service,
        pods: service === undefined ? [] : pods.lister.list(service.metadata?.namespace).filter((pod) => selects(service, pod)),
        existing: endpoints.lister.getByKey(name),
      };
    },
    plan: planEndpointsWrite,
  });
}

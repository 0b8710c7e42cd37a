// EndpointSlice mirroring: Services without a selector are served by the Endpoints object that somebody wrote for them.
import { objectName, parseObjectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isLeaderLock } from "../endpoints/plan.js";
import { MANAGED_BY_LABEL, SERVICE_NAME_LABEL } from "../endpointslice/plan.js";
import { MIRROR, planMirror } from "./plan.js";

const SKIP_LABEL = "endpointslice.kubernetes.io/skip-mirror";

export function createEndpointSliceMirroringController(context: ControllerContext): Controller {
  const endpoints = context.informers.informer<corev1.Endpoints>(resources.endpoints);
  const services = context.informers.informer<corev1.Service>(resources.services);
  const slices = context.informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
  const isMirror = ({ metadata }: discoveryv1.EndpointSlice): boolean => metadata?.labels?.[MANAGED_BY_LABEL] === MIRROR;
  const nameOf = ({ metadata }: discoveryv1.EndpointSlice): string =>
    objectName({ metadata: { namespace: metadata?.namespace, name: metadata?.labels?.[SERVICE_NAME_LABEL] } });
  slices.addIndex("mirrored", (slice) => (isMirror(slice) ? [nameOf(slice)] : []));

  function reasonAgainst(name: string): string | undefined {
    const object = endpoints.lister.getByKey(name);
    const service = services.lister.getByKey(name);
    if (object === undefined) return "the Endpoints object is gone";
    if (object.metadata?.labels?.[SKIP_LABEL] === "true") return `the Endpoints object has the label ${SKIP_LABEL}`;
    if (isLeaderLock(object)) return "the Endpoints object is a leader election lock";
    if (service === undefined) return "there is no Service of this name";
    return Object.keys(service.spec?.selector ?? {}).length > 0 ? "the Service has a selector" : undefined;
  }

  return defineController(context, {
    name: "endpoint_slice_mirroring",
    component: "endpoint-slice-mirroring-controller",
    resource: resources.endpoints,
    apiVersion: "v1",
    kind: "Endpoints",
    workers: context.config.mirroringConcurrentServiceEndpointSyncs,
    retryDelay: { baseMs: 1_000, maxMs: 100_000 },
    retriesMax: 15,
    watches: [watch(endpoints, itself), watch(services, itself), watch(slices, (slice) => (isMirror(slice) ? [nameOf(slice)] : []))],
    observe: (name) => ({
      object: endpoints.lister.getByKey(name) ?? { metadata: parseObjectName(name) },
      unwanted: reasonAgainst(name),
      slices: slices.lister.byIndex("mirrored", name),
      endpointsPerSubsetMax: context.config.mirroringMaxEndpointsPerSubset,
    }),
    plan: planMirror,
  });
}

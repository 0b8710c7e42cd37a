// EndpointSlice controller: publishes where the pods behind each Service can be reached.
// Source: pkg/controller/endpointslice.
import { compileLabelMap } from "@lenj/apimachinery";
import { objectName, resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { isSameJSON } from "../../core/canonical-json.js";
import { selectsPods } from "./endpoint.js";
import { MANAGED_BY, MANAGED_BY_LABEL, planSliceWrites, SERVICE_NAME_LABEL } from "./plan.js";
import { enqueuePodChanges } from "./pod-changes.js";
import { processorShares, wantsTopologyHints } from "./topology-hints.js";
import { TriggerTimes } from "./trigger-times.js";

const BY_SERVICE = "service";
/** Nodes come and go in numbers. */
const SHARE_BATCH_MS = 1_000;

export function createEndpointSliceController(context: ControllerContext): Controller {
  const services = context.informers.informer<corev1.Service>(resources.services);
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const nodes = context.informers.informer<corev1.Node>(resources.nodes);
  const slices = context.informers.informer<discoveryv1.EndpointSlice>(resources.endpointSlices);
  slices.addIndex(BY_SERVICE, (slice) => [serviceNameOf(slice)]);
  const triggerTimes = new TriggerTimes();
  /** Services whose endpoints have topology aware hints. */
  const hinted = new Set<string>();
  /** Services that have a pod whose node is missing. */
  const lackingNodes = new Set<string>();
  const loop = defineController(context, {
    name: "endpoint_slice",
    component: "endpoint-slice-controller",
    resource: resources.services,
    apiVersion: "v1",
    kind: "Service",
    workers: context.config.concurrentServiceEndpointSyncs,
    retryDelay: { baseMs: 1_000, maxMs: 1_000_000 },
    retriesMax: 15,
    watches: [
      watch(services, itself),
      watch(pods),
      // Somebody else's write to one of our slices must be undone.
      watch(slices, (slice) => (isManaged(slice) ? [serviceNameOf(slice)] : [])),
      // Pods are left out while their node is missing. As upstream, a new zone label shows only at the Service's next reconcile.
      watch(nodes, () => [...lackingNodes], { predicate: (before) => before === undefined }),
      // Nodes can take hints away from a Service, but it gets them only at its next reconcile.
      watch(nodes, () => [...hinted], {
        predicate: hasOtherShare,
        batchMs: SHARE_BATCH_MS,
      }),
    ],
    observe: (name) => {
      const object = services.lister.getByKey(name);
      // The garbage collector deletes the slices: the Service owns them.
      lackingNodes.delete(name);
      if (object === undefined) {
        triggerTimes.forget(name);
        hinted.delete(name);
      }
      if (object === undefined || !selectsPods(object)) return undefined;
      const matcher = compileLabelMap(object.spec?.selector);
      const selected = pods.lister.list(object.metadata?.namespace).filter((pod) => matcher.matches(pod.metadata?.labels));
      return {
        object,
        pods: selected,
        triggerTime: triggerTimes.earliest(object, selected),
        slices: slices.lister
          .byIndex(BY_SERVICE, name)
          .filter((slice) => isManaged(slice) && slice.metadata?.deletionTimestamp === undefined),
        nodes: { get: (nodeName: string) => nodes.lister.get(undefined, nodeName) },
        hadHints: hinted.has(name),
        endpointsPerSliceMax: context.config.maxEndpointsPerSlice,
        ...(wantsTopologyHints(object) && { processorShares: processorShares(nodes.lister.list()) }),
      };
    },
    plan: (observed) => {
      const plan = planSliceWrites(observed);
      hinted[plan.hasHints ? "add" : "delete"](objectName(observed.object));
      if (plan.problem !== undefined) lackingNodes.add(objectName(observed.object));
      return plan;
    },
    onReconciled: ({ object, pods: selected }, { isSuccess }) => {
      if (isSuccess) triggerTimes.onPublished(object, selected);
    },
  });
  enqueuePodChanges(pods, services, loop);
  return loop;
}

const isManaged = ({ metadata }: discoveryv1.EndpointSlice): boolean => metadata?.labels?.[MANAGED_BY_LABEL] === MANAGED_BY;

function serviceNameOf(slice: discoveryv1.EndpointSlice): string {
  return `${slice.metadata?.namespace ?? ""}/${slice.metadata?.labels?.[SERVICE_NAME_LABEL] ?? ""}`;
}

/** What a zone has of all processors depends on its ready nodes. */
function hasOtherShare(before: corev1.Node | undefined, after: corev1.Node | undefined): boolean {
  const shareOf = (node: corev1.Node | undefined): unknown => [
    node?.metadata?.labels,
    node?.status?.allocatable?.["cpu"],
    node?.status?.conditions?.find(({ type }) => type === "Ready")?.status,
  ];
  return !isSameJSON(shareOf(before), shareOf(after));
}

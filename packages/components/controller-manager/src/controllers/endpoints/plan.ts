// The Endpoints object of a Service, for clients that have not moved to EndpointSlices. Pure.
// Source: pkg/controller/endpoint/endpoints_controller.go.
import { type KubeObject, objectName, resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import type { Plan } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import { isSameJSON } from "../../core/canonical-json.js";
import { changed } from "../../core/changed.js";
import { isPodReady } from "../../core/pod-state.js";
import { addressOf, addressTypes, hostnameFor, portsFor, selectsPods } from "../endpointslice/endpoint.js";
import { TRIGGER_TIME } from "../endpointslice/trigger-times.js";
import { countAddresses, repackSubsets, truncateSubsets } from "./subsets.js";

/** More addresses than this are cut off, and an annotation says so. */
const ADDRESSES_MAX = 1_000;
const OVER_CAPACITY = "endpoints.kubernetes.io/over-capacity";
const MANAGED_BY_LABEL = "endpoints.kubernetes.io/managed-by";
const HEADLESS_LABEL = "service.kubernetes.io/headless";

/** Endpoints objects once held the leases of leaders. */
export const isLeaderLock = ({ metadata }: corev1.Endpoints): boolean =>
  metadata?.annotations?.["control-plane.alpha.kubernetes.io/leader"] !== undefined;

export interface ObservedEndpoints {
  /** The Service, or its name when it is gone. */
  readonly object: KubeObject;
  /** Undefined: it is gone. */
  readonly service: corev1.Service | undefined;
  /** Those that it selects. */
  readonly pods: readonly corev1.Pod[];
  readonly existing: corev1.Endpoints | undefined;
  readonly triggerTime: string | undefined;
}

export function planEndpointsWrite({ service, pods, existing, triggerTime }: ObservedEndpoints): Plan {
  const resource = resources.endpoints;
  if (service === undefined) {
    // Whoever wrote them.
    const isLeft = existing !== undefined && existing.metadata?.deletionTimestamp === undefined;
    return isLeft ? { actions: [{ verb: "delete", resource, object: existing, because: "there is no Service of its name" }] } : {};
  }
  if (!selectsPods(service)) return {};
  const wanted = planEndpoints(service, pods);
  const capacity = wanted.metadata?.annotations?.[OVER_CAPACITY];
  const annotations = { [OVER_CAPACITY]: capacity ?? null, [TRIGGER_TIME]: triggerTime ?? null };
  const write = (verb: "create" | "update", base: corev1.Endpoints, because: string, reason: string, failure: string): Plan => {
    const object = changed(base, { metadata: { annotations } });
    const failed = { reason, text: `${failure} ${objectName(service)}: ` };
    return { actions: [{ verb, resource, object, because, report: { about: { object, apiVersion: "v1", kind: "Endpoints" }, failed } }] };
  };
  if (existing === undefined)
    return write("create", wanted, "the Service has no Endpoints", "FailedToCreateEndpoint", "Failed to create endpoint for service");
  const { subsets = [], metadata: { labels = {} } = {} } = wanted;
  const isCurrent =
    isSameJSON(repackSubsets(existing.subsets ?? []), subsets) &&
    isSameJSON(existing.metadata?.labels, labels) &&
    existing.metadata?.annotations?.[OVER_CAPACITY] === capacity;
  if (isCurrent) return {};
  const next = { ...existing, metadata: { ...existing.metadata, labels }, subsets };
  return write("update", next, "the Service or its pods changed", "FailedToUpdateEndpoint", "Failed to update endpoint");
}

export function planEndpoints(service: corev1.Service, pods: readonly corev1.Pod[]): corev1.Endpoints {
  const subsets = repackSubsets(pods.flatMap((pod) => subsetFor(pod, service) ?? []));
  const isOverCapacity = countAddresses(subsets, "addresses") + countAddresses(subsets, "notReadyAddresses") > ADDRESSES_MAX;
  const { [HEADLESS_LABEL]: _, ...inherited } = service.metadata?.labels ?? {};
  const isHeadless = service.spec?.clusterIP === "None";
  return {
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: {
      name: service.metadata?.name ?? "",
      namespace: service.metadata?.namespace ?? "",
      labels: { ...inherited, [MANAGED_BY_LABEL]: "endpoint-controller", ...(isHeadless && { [HEADLESS_LABEL]: "" }) },
      ...(isOverCapacity && { annotations: { [OVER_CAPACITY]: "truncated" } }),
    },
    subsets: isOverCapacity ? truncateSubsets(subsets, ADDRESSES_MAX) : subsets,
  };
}

/** Undefined if the pod is not listed. Endpoints have addresses of the Service's primary family only. */
function subsetFor(pod: corev1.Pod, service: corev1.Service): corev1.EndpointSubset | undefined {
  const withUnready = service.spec?.publishNotReadyAddresses === true;
  const ip = addressOf(pod, addressTypes(service)[0] ?? "IPv4");
  if (ip === undefined || isPodFinished(pod) || (pod.metadata?.deletionTimestamp !== undefined && !withUnready)) return undefined;
  const ports = portsFor(service, pod).map(
    ({ name, port, protocol, appProtocol }): corev1.EndpointPort => ({
      ...(name ? { name } : {}),
      port: port ?? 0,
      protocol: protocol ?? "TCP",
      ...(appProtocol === undefined ? {} : { appProtocol }),
    }),
  );
  if (ports.length === 0 && service.spec?.ports?.length) return undefined;
  const hostname = hostnameFor(pod, service);
  const address: corev1.EndpointAddress = {
    ip,
    ...(hostname === undefined ? {} : { hostname }),
    ...(pod.spec?.nodeName ? { nodeName: pod.spec.nodeName } : {}),
    targetRef: { kind: "Pod", namespace: pod.metadata?.namespace ?? "", name: pod.metadata?.name ?? "", uid: pod.metadata?.uid ?? "" },
  };
  return withUnready || isPodReady(pod) ? { addresses: [address], ports } : { notReadyAddresses: [address], ports };
}

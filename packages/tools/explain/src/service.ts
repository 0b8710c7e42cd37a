// Why a Service leads to no pod, or to fewer than it should. Pure.
import { compileLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { isReady } from "@lenj/client/object-state";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { byController, type Cause, sinceCreation, warningCauses } from "./cause.js";
import { labCauses } from "./node.js";
import { isLive, podCauses } from "./pod.js";
import { policyCauses, portCauses } from "./service-ports.js";
import type { ClusterView } from "./view.js";

export function whyService(service: corev1.Service, view: ClusterView): Cause {
  const { metadata, spec } = service;
  const about = `service ${metadata?.name ?? ""}`;
  if (spec?.type === "ExternalName")
    return {
      code: "state",
      text: `${about} is an alias for ${spec.externalName ?? ""}: it has no endpoints`,
      notChecked: "whether that name resolves",
    };
  const slices = view
    .list<discoveryv1.EndpointSlice>(resources.endpointSlices, metadata?.namespace)
    .filter((slice) => slice.metadata?.labels?.["kubernetes.io/service-name"] === metadata?.name);
  const serving = slices.flatMap(({ endpoints }) => endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false);
  const selector = Object.entries(spec?.selector ?? {});
  if (selector.length === 0)
    return {
      code: "state",
      text: `${about} selects no pods: its endpoints are managed manually, and ${serving.length} are ready`,
      notChecked: "whether they accept connections",
    };
  const labels = selector.map(([key, value]) => `${key}=${value}`).join(",");
  const matches = compileLabelSelector({ matchLabels: spec?.selector ?? {} });
  const all = view.list<corev1.Pod>(resources.pods, metadata?.namespace).filter(isLive);
  const pods = all.filter((pod) => matches.matches(pod.metadata?.labels));
  if (pods.length === 0) {
    const near = all.find((pod) => selector.some(([key, value]) => pod.metadata?.labels?.[key] === value));
    return {
      code: "missing",
      text: `${about} has no endpoints: no pod has the labels ${labels}`,
      causes:
        near === undefined
          ? []
          : [
              {
                code: "state",
                text: `pod ${near.metadata?.name ?? ""} has part of them: ${JSON.stringify(near.metadata?.labels)}`,
                ...sinceCreation(near),
              },
            ],
    };
  }
  const ready = pods.filter(isReady);
  const isPending = spec?.type === "LoadBalancer" && (service.status?.loadBalancer?.ingress ?? []).length === 0;
  const isUnlisted = ready.length > 0 && serving.length === 0;
  return {
    code: "state",
    text: `${about}: ${ready.length} of ${pods.length} pods with ${labels} are ready`,
    ...((isPending || serving.length !== ready.length) && { decidedBy: byController("Service", service) }),
    notChecked: "whether the pods accept connections (none was made), clients' egress rules, and ClusterNetworkPolicies",
    causes: [
      ...portCauses(service, pods),
      ...policyCauses(service, pods, view),
      ...(isPending ? [{ code: "waiting" as const, text: "its load balancer has no address" }] : []),
      ...(isUnlisted
        ? [{ code: "unreconciled" as const, text: "no EndpointSlice lists them as ready: the controller-manager has not written that yet" }]
        : []),
      ...routeCauses(service, view),
      ...warningCauses(service, view),
      ...podCauses(pods, view),
    ],
  };
}

/** A client needs DNS, and the proxy on its own node. */
function routeCauses({ spec }: corev1.Service, view: ClusterView): Cause[] {
  const kinds = spec?.clusterIP === "None" ? ["dns"] : ["dns", "proxy"];
  const local: Cause = { code: "blocked", text: "its internalTrafficPolicy is Local, so a client reaches only pods on its own node" };
  return [
    ...(view.lab?.processes ?? []).flatMap(({ name, kind }) => (kinds.includes(kind) ? labCauses(name, view) : [])),
    ...kinds.flatMap((kind) => labCauses("lab", view, `${kind}-pod-missing`)),
    ...(spec?.internalTrafficPolicy === "Local" ? [local] : []),
  ];
}

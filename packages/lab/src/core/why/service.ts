// Why a Service leads to no pod, or to fewer than it should. Pure.
import { compileLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { byController, type Cause, sinceCreation, warningCauses } from "./cause.js";
import { isLive, isReady, podCauses } from "./pod.js";
import type { ClusterView } from "./view.js";

export function whyService(service: corev1.Service, view: ClusterView): Cause {
  const { metadata, spec } = service;
  const about = `service ${metadata?.name ?? ""}`;
  if (spec?.type === "ExternalName") return { text: `${about} is a name for ${spec.externalName ?? ""}: it has no endpoints`, causes: [] };
  const slices = view
    .list<discoveryv1.EndpointSlice>(resources.endpointSlices, metadata?.namespace)
    .filter((slice) => slice.metadata?.labels?.["kubernetes.io/service-name"] === metadata?.name);
  const serving = slices.flatMap(({ endpoints = [] }) => endpoints).filter(({ conditions }) => conditions?.ready !== false);
  const selector = Object.entries(spec?.selector ?? {});
  if (selector.length === 0)
    return { text: `${about} selects no pods: its endpoints are made by hand, and ${serving.length} are ready`, causes: [] };
  const decidedBy = byController("Service", service, ["endpoint_slice"]);
  const labels = selector.map(([key, value]) => `${key}=${value}`).join(",");
  const matches = compileLabelSelector({ matchLabels: spec?.selector ?? {} });
  const all = view.list<corev1.Pod>(resources.pods, metadata?.namespace).filter(isLive);
  const pods = all.filter((pod) => matches.matches(pod.metadata?.labels));
  if (pods.length === 0) {
    const near = all.find((pod) => selector.some(([key, value]) => pod.metadata?.labels?.[key] === value));
    return {
      text: `${about} has no endpoints: no pod has the labels ${labels}`,
      decidedBy,
      causes:
        near === undefined
          ? []
          : [
              {
                text: `pod ${near.metadata?.name ?? ""} has part of them: ${JSON.stringify(near.metadata?.labels)}`,
                ...sinceCreation(near),
              },
            ],
    };
  }
  const ready = pods.filter(isReady);
  const isUnlisted = ready.length > 0 && serving.length === 0;
  return {
    text: `${about}: ${ready.length} of ${pods.length} pods with ${labels} are ready to serve`,
    decidedBy,
    causes: [
      ...portCauses(service, pods),
      ...(isUnlisted ? [{ text: "no EndpointSlice lists them as ready: the controller-manager has not written that yet" }] : []),
      ...warningCauses(service, view),
      ...podCauses(pods, view),
    ],
  };
}

/** A pod serves a target port with a name only where one of its containers has a port of that name and protocol. */
function portCauses({ spec }: corev1.Service, pods: readonly corev1.Pod[]): Cause[] {
  const portsOf = (pod: corev1.Pod): corev1.ContainerPort[] =>
    [
      ...(pod.spec?.containers ?? []),
      ...(pod.spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always"),
    ].flatMap(({ ports = [] }) => ports);
  return (spec?.ports ?? []).flatMap(({ port, targetPort, protocol = "TCP" }) => {
    if (typeof targetPort !== "string") return [];
    const lacking = pods.filter((pod) => !portsOf(pod).some((own) => own.name === targetPort && (own.protocol ?? "TCP") === protocol));
    if (lacking.length === 0) return [];
    const known = new Set(lacking.flatMap(portsOf).map((own) => `${own.name ?? own.containerPort}/${own.protocol ?? "TCP"}`));
    return {
      text: `port ${port} does not lead to ${lacking.length} of them: they have no ${protocol} port named ${targetPort}`,
      remedies: [`make its targetPort a number${known.size === 0 ? "" : `, or one of the ports that they have: ${[...known].join(", ")}`}`],
    };
  });
}

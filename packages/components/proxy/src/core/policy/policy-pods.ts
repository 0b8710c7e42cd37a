// Pods as policies see them: addresses, labels and named ports. Pure.
import { defined } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { familyOf, type IPFamily } from "../ip-family.js";

/** What is kept of a pod: the rest would cost a large cluster's proxies most of their memory. */
export function keepPolicyPartOfPod({ metadata = {}, spec = { containers: [] }, status = {} }: corev1.Pod): corev1.Pod {
  const { name, namespace, uid, resourceVersion, labels } = metadata;
  const ports = [...(spec.containers ?? []), ...(spec.initContainers ?? [])].flatMap((container) => container.ports ?? []);
  return {
    metadata: { ...defined({ name, namespace, uid, resourceVersion, labels }) },
    spec: {
      ...defined({ nodeName: spec.nodeName, hostNetwork: spec.hostNetwork }),
      containers: [{ name: "", ports: ports.filter((port) => port.name !== undefined && port.name !== "") }],
    },
    status: { ...defined({ phase: status.phase, podIP: status.podIP, podIPs: status.podIPs }) },
  };
}

/** Whether a pod has an address of its own now. One on the node's network shares the node's, and policies do not apply to it. */
export const hasOwnAddress = (pod: corev1.Pod, family: IPFamily = "IPv4"): boolean =>
  addressOf(pod, family) !== "" && pod.spec?.hostNetwork !== true && pod.status?.phase !== "Succeeded" && pod.status?.phase !== "Failed";

/** Empty: it has none of the family. */
export const addressOf = ({ status }: corev1.Pod, family: IPFamily = "IPv4"): string =>
  [status?.podIP, ...(status?.podIPs ?? []).map(({ ip }) => ip)].find((ip) => ip && familyOf(ip) === family) ?? "";

/** The number of a named port in a pod; undefined where it has none of that name and protocol. */
export function portNamed(pod: corev1.Pod, name: string, protocol: string): number | undefined {
  const ports = (pod.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  return ports.find((port) => port.name === name && (port.protocol ?? "TCP") === protocol)?.containerPort;
}

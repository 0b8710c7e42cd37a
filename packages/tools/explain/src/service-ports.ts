// Why a port of a Service does not reach its pods: they lack the target port, or a NetworkPolicy closes it. Pure.
import { compileLabelSelector } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import { lastingContainers } from "@lenj/client/object-state";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import type { Cause } from "./cause.js";
import type { ClusterView } from "./view.js";

const portsOf = (pod: corev1.Pod): corev1.ContainerPort[] => lastingContainers(pod).flatMap(({ ports = [] }) => ports);

/** The number that a port or a port's name has in a pod. */
function numberIn(pod: corev1.Pod, port: number | string, protocol: string): number | undefined {
  return typeof port === "number"
    ? port
    : portsOf(pod).find((own) => own.name === port && (own.protocol ?? "TCP") === protocol)?.containerPort;
}

export function portCauses({ spec }: corev1.Service, pods: readonly corev1.Pod[]): Cause[] {
  return (spec?.ports ?? []).flatMap(({ port, targetPort = port, protocol = "TCP" }) => {
    const declares = (pod: corev1.Pod): boolean =>
      portsOf(pod).some((own) => [own.name, own.containerPort].includes(targetPort) && (own.protocol ?? "TCP") === protocol);
    // A container need not declare its ports, so a number is suspect only if it declares others.
    const lacking = pods.filter((pod) => !declares(pod) && (typeof targetPort === "string" || portsOf(pod).length > 0));
    if (lacking.length === 0) return [];
    const known = (format: (own: corev1.ContainerPort) => string | number): string =>
      [...new Set(lacking.flatMap(portsOf).map((own) => `${format(own)}/${own.protocol ?? "TCP"}`))].join(", ");
    if (typeof targetPort === "number")
      return {
        code: "missing",
        text: `port ${port} has targetPort ${targetPort}/${protocol}, which is not among the ports that ${lacking.length} of them declare: ${known((own) => own.containerPort)}`,
        remedies: [`unless the containers listen on ${targetPort} without declaring it, set targetPort to one of those`],
      };
    const names = known((own) => own.name ?? own.containerPort);
    return {
      code: "missing",
      text: `port ${port} does not route to ${lacking.length} of them: they have no ${protocol} port named ${targetPort}`,
      remedies: [`make its targetPort a number${names === "" ? "" : `, or one of the ports that they have: ${names}`}`],
    };
  });
}

/** Judges the pods' ingress rules only: who the client is, and so its egress rules, is not known. */
export function policyCauses({ metadata, spec }: corev1.Service, pods: readonly corev1.Pod[], view: ClusterView): Cause[] {
  const policies = view
    .list<networkingv1.NetworkPolicy>(resources.networkPolicies, metadata?.namespace)
    .filter((policy) => policy.spec?.policyTypes?.includes("Ingress") ?? true)
    .map((policy) => ({ policy, selector: compileLabelSelector(policy.spec?.podSelector ?? {}) }));
  const counts = new Map<string, number>();
  for (const pod of pods.filter((one) => one.spec?.hostNetwork !== true)) {
    const selecting = policies.filter(({ selector }) => selector.matches(pod.metadata?.labels)).map(({ policy }) => policy);
    const names = selecting.map((policy) => policy.metadata?.name).join(", ");
    for (const { port, targetPort = port, protocol = "TCP" } of selecting.length === 0 ? [] : (spec?.ports ?? [])) {
      const number = numberIn(pod, targetPort, protocol);
      const rules = selecting.flatMap((policy) => policy.spec?.ingress ?? []).filter((rule) => opens(rule, pod, number ?? 0, protocol));
      if (number === undefined || rules.some(({ from = [] }) => from.length === 0)) continue;
      const text = `NetworkPolicy ${names} ${rules.length === 0 ? "denies all traffic" : "allows only the listed peers"} to port ${number}/${protocol}`;
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
  }
  return [...counts].map(([text, count]) => ({ code: "blocked" as const, text: `${text} of ${count} of them` }));
}

function opens({ ports = [] }: networkingv1.NetworkPolicyIngressRule, pod: corev1.Pod, number: number, protocol: string): boolean {
  return (
    ports.length === 0 ||
    ports.some(({ port, endPort, protocol: own = "TCP" }) => {
      const first = port === undefined ? number : numberIn(pod, port, own);
      return own === protocol && first !== undefined && number >= first && number <= (endPort ?? first);
    })
  );
}

// The ports at which the machine reaches Services of type LoadBalancer. Pure.
import { attempt, parseIP, parseIPRange } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../../../topology/addresses.js";

export interface ServicePort {
  /** "shop/web:80" */
  readonly name: string;
  /** On 127.0.0.1, where it is free. */
  readonly port: number;
  /** Inside the lab; absent: nobody is to listen for it any more. */
  readonly to?: string;
}

/** The port leads to the cluster IP, which no firewall rule of the Service covers. */
function admitsHost(metadata: corev1.Service["metadata"], spec: corev1.ServiceSpec): boolean {
  const annotated = metadata?.annotations?.["service.beta.kubernetes.io/load-balancer-source-ranges"]?.trim();
  const ranges = spec.loadBalancerSourceRanges?.length ? spec.loadBalancerSourceRanges : annotated ? annotated.split(",") : ["0.0.0.0/0"];
  const hosts = ["127.0.0.1", addressPlan.address].map((address) => parseIP(address)?.value ?? -1n);
  return ranges
    .flatMap((range) => attempt(() => parseIPRange(range.trim())) ?? [])
    .some(({ family, first, size }) => family === "IPv4" && hosts.some((host) => first <= host && host < first + size));
}

/** A Service with a class waits for another load balancer. */
export const portsOf = ({ metadata, spec }: corev1.Service): ServicePort[] =>
  spec?.type !== "LoadBalancer" || !spec.clusterIP || spec.clusterIP === "None" || spec.loadBalancerClass || !admitsHost(metadata, spec)
    ? []
    : (spec.ports ?? [])
        .filter(({ protocol = "TCP" }) => protocol === "TCP")
        .map(({ port }) => ({ name: `${metadata?.namespace}/${metadata?.name}:${port}`, port, to: `${spec.clusterIP}:${port}` }));

/** What to say to who listens, after a Service changed from `before` to `after`. */
export function changedPorts(before: readonly ServicePort[], after: readonly ServicePort[]): ServicePort[] {
  const has = (some: readonly ServicePort[], one: ServicePort): boolean => some.some(({ name, to }) => name === one.name && to === one.to);
  return [
    ...before.filter((one) => !has(after, one)).map(({ name, port }) => ({ name, port })),
    ...after.filter((one) => !has(before, one)),
  ];
}

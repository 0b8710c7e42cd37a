// The ports at which the machine reaches Services of type LoadBalancer. Pure.
import { attempt, isInRange, labRanges, parseIP, parseIPRange } from "@lenj/base";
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

/** The port of another load balancer's Service would answer whether or not that one works. Its pool may overlap with Lenj's. */
const isServedByLenj = ({ metadata, spec, status }: corev1.Service): boolean =>
  !spec?.loadBalancerClass &&
  metadata?.finalizers?.includes("service.kubernetes.io/load-balancer-cleanup") === true &&
  (status?.loadBalancer?.ingress ?? []).some(({ ip }) => ip !== undefined && isInRange(ip, labRanges.loadBalancers));

const clusterIPv4Of = ({ clusterIP, clusterIPs = [] }: corev1.ServiceSpec): string | undefined =>
  clusterIPs.find((ip) => !ip.includes(":")) ?? clusterIP;

export const portsOf = ({ metadata = {}, spec = {}, status = {} }: corev1.Service): ServicePort[] =>
  spec.type !== "LoadBalancer" || !isServedByLenj({ metadata, spec, status }) || !admitsHost(metadata, spec)
    ? []
    : (spec.ports ?? [])
        .filter(({ protocol = "TCP" }) => protocol === "TCP")
        .map(({ port }) => ({ name: `${metadata.namespace}/${metadata.name}:${port}`, port, to: `${clusterIPv4Of(spec)}:${port}` }));

/** What to say to who listens, after a Service changed from `before` to `after`. */
export function changedPorts(before: readonly ServicePort[], after: readonly ServicePort[]): ServicePort[] {
  const has = (some: readonly ServicePort[], one: ServicePort): boolean => some.some(({ name, to }) => name === one.name && to === one.to);
  return [
    ...before.filter((one) => !has(after, one)).map(({ name, port }) => ({ name, port })),
    ...after.filter((one) => !has(before, one)),
  ];
}

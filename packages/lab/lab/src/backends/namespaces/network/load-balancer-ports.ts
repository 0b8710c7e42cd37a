// The ports at which the machine reaches Services of type LoadBalancer. Pure.
import type { corev1 } from "@lenj/proto/k8s";

export interface ServicePort {
  /** "shop/web:80" */
  readonly name: string;
  /** On 127.0.0.1, where it is free. */
  readonly port: number;
  /** Inside the lab; absent: nobody is to listen for it any more. */
  readonly to?: string;
}

export const portsOf = ({ metadata, spec }: corev1.Service): ServicePort[] =>
  spec?.type !== "LoadBalancer" || !spec.clusterIP || spec.clusterIP === "None"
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

// Settings that keep an ordinary pod from running or from reaching a Service. Pure.
// They do not fail a start: the user may be about to install a replacement, such as a scheduler, a proxy or a DNS cache.
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../topology/addresses.js";
import { type Component, flagValue } from "./component-flags.js";

export const clusterDomainOf = (component: Pick<Component, "args"> | undefined): string =>
  (component && flagValue(component, "cluster-domain")) ?? addressPlan.clusterDomain;

/** One sentence for each. */
export function findPodObstacles(components: readonly Component[], nodes: readonly corev1.Node[]): string[] {
  const dns = components.find(({ kind }) => kind === "dns");
  const ofFlags = components.flatMap((component): string[] => {
    const { name, kind } = component;
    const unless = (flag: string, expected: string, effect: string): string[] => {
      const value = flagValue(component, flag) ?? expected;
      return value.split(",")[0] === expected ? [] : [`${name} has --${flag}=${value}: ${effect}`];
    };
    if (kind === "scheduler") return unless("scheduler-name", "default-scheduler", "it schedules only pods that name it");
    if (name.endsWith("/proxy") && flagValue(component, "proxy-mode") === "routes")
      return [`${name} has --proxy-mode=routes: it does not forward to Services`];
    if (!name.endsWith("/kubelet") || dns === undefined) return [];
    return [
      ...unless("cluster-dns", addressPlan.dnsServiceIP, "its pods do not use the lab's DNS Service"),
      ...unless("cluster-domain", clusterDomainOf(dns), `the lab's DNS serves ${clusterDomainOf(dns)}`),
    ];
  });
  const refusals = nodes.map(refusalOf);
  const isFull = refusals.length > 0 && !refusals.includes(undefined);
  return [...ofFlags, ...(isFull ? [`no node accepts an ordinary pod: ${refusals.slice(0, 3).join(", ")}`] : [])];
}

function refusalOf({ metadata, spec, status }: corev1.Node): string | undefined {
  if (spec?.unschedulable === true) return `${metadata?.name} is cordoned`;
  if (status?.allocatable?.["pods"] === "0") return `${metadata?.name} has room for 0 pods`;
  // A node that is not Ready has a condition of its own.
  const taint = spec?.taints?.find(({ key = "", effect }) => effect !== "PreferNoSchedule" && !/\/(not-ready|unreachable)$/.test(key));
  return taint && `${metadata?.name} has the taint ${taint.key}`;
}

// Load and probes come from no pod, so a NetworkPolicy that admits only pods drops them.

import { compileLabelSelector } from "@lenj/apimachinery";
import { attempt, hostAddressAt, parseIPRange } from "@lenj/base";
import { objectName, resources } from "@lenj/client";
import { addressPlan } from "@lenj/lab";
import type { corev1, networkingv1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { hostsOfLoad } from "./bypass.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

/** It has the lab's own address in each backend, and no node or pod. */
const sourceRange = `${hostAddressAt(0, 0)}/24`;
const sources = [addressPlan.address, addressPlan.ingressAddress].map((address) => parseIPRange(`${address}/32`).first);

function hasSource(cidr = ""): boolean {
  const range = attempt(() => parseIPRange(cidr));
  return range?.family === "IPv4" && sources.some((source) => source >= range.first && source < range.first + range.size);
}

/** A rule for some ports is often meant for metrics, so it counts only if it names the lab's range. */
function admitsLoad({ from = [], ports = [] }: networkingv1.NetworkPolicyIngressRule): boolean {
  if (ports.length > 0) return from.some(({ ipBlock }) => ipBlock?.cidr === sourceRange);
  return from.length === 0 || from.some(({ ipBlock }) => hasSource(ipBlock?.cidr) && !ipBlock?.except?.some((cidr) => hasSource(cidr)));
}

/** The policies that isolate a pod to which no policy admits the load. */
export function findBlockingPolicies(policies: readonly networkingv1.NetworkPolicy[], pods: readonly corev1.Pod[]): string[] {
  const isolating = policies
    .filter(({ spec }) => spec?.policyTypes?.includes("Ingress"))
    .map((policy) => ({ policy, selector: compileLabelSelector(policy.spec?.podSelector ?? {}) }));
  const blocking = pods.flatMap(({ metadata }) => {
    const own = isolating.filter(
      ({ policy, selector }) => policy.metadata?.namespace === metadata?.namespace && selector.matches(metadata?.labels),
    );
    return own.some(({ policy }) => policy.spec?.ingress?.some(admitsLoad)) ? [] : own.map(({ policy }) => objectName(policy));
  });
  return [...new Set(blocking)];
}

/** What to say of an address that never responds. Undefined if no policy in the namespaces of the load is suspect. */
export async function describePolicies(experiment: Experiment, { client, clock }: RunPorts): Promise<string | undefined> {
  const namespaces = new Set(hostsOfLoad(experiment).flatMap((host) => host.split(".")));
  if (namespaces.size === 0) return undefined;
  const names = await withDeadline(clock, listTimeoutMs, async (signal) => {
    const { items } = await client.list<networkingv1.NetworkPolicy>(resources.networkPolicies, { signal });
    const near = items.filter(({ metadata }) => namespaces.has(metadata?.namespace ?? ""));
    return near.length === 0 ? [] : findBlockingPolicies(near, (await client.list<corev1.Pod>(resources.pods, { signal })).items);
  });
  if (names.length === 0) return undefined;
  const list = abridge(names, 3).join(", ");
  return `NetworkPolicy ${list} may block the run. Admit it with \`from: [{ ipBlock: { cidr: ${sourceRange} } }]\`.`;
}

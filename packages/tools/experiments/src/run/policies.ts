// Load and probes come from no pod, so a NetworkPolicy that admits only pods drops them.
import { objectName, resources } from "@lenj/client";
import type { networkingv1 } from "@lenj/proto/k8s";
import type { Experiment } from "../experiment.js";
import { abridge } from "../judge/findings.js";
import { hostsOfLoad } from "./bypass.js";
import type { RunPorts } from "./ports.js";
import { listTimeoutMs } from "./recovery.js";
import { withDeadline } from "./waiting.js";

/** It has the lab's own address in each backend, and no node or pod. */
const sourceRange = "10.200.0.0/24";

const admitsLoad = ({ spec }: networkingv1.NetworkPolicy): boolean =>
  (spec?.ingress ?? []).some(({ from = [] }) => from.some(({ ipBlock }) => ipBlock?.cidr === sourceRange));

/** What to say of an address that never responds. Undefined if no policy in the namespaces of the load is suspect. */
export async function describePolicies(experiment: Experiment, { client, clock }: RunPorts): Promise<string | undefined> {
  const namespaces = new Set(hostsOfLoad(experiment).flatMap((host) => host.split(".")));
  if (namespaces.size === 0) return undefined;
  const { items } = await withDeadline(clock, listTimeoutMs, (signal) =>
    client.list<networkingv1.NetworkPolicy>(resources.networkPolicies, { signal }),
  );
  const near = items.filter(({ metadata, spec }) => namespaces.has(metadata?.namespace ?? "") && spec?.policyTypes?.includes("Ingress"));
  if (near.length === 0 || near.some(admitsLoad)) return undefined;
  const names = abridge(near.map(objectName), 3).join(", ");
  return `NetworkPolicy ${names} may block the run. Admit it with \`from: [{ ipBlock: { cidr: ${sourceRange} } }]\`.`;
}

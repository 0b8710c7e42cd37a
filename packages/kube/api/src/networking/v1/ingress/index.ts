import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { balancerWarnings, validateBalancerAddresses } from "../../../core/v1/service/load-balancer-status.js";
import { validateIngress, validateNewIngress } from "./validation.js";

const gvk = { group: "networking.k8s.io", version: "v1", kind: "Ingress" } as const;

export const ingress = defineResource<networkingv1.Ingress>({
  gvk,
  plural: "ingresses",
  scope: "Namespaced",
  storageVersionHash: "39NQlfNR+bo=",
  shortNames: ["ing"],
  storage: { prefix: "ingress" },
  hasGeneration: true,
  strategy: withStatus({ validateCreate: validateNewIngress, validateUpdate: validateIngress, warningsOnCreate: classWarnings }),
  subresources: [
    statusSubresource<networkingv1.Ingress>(gvk, { validateUpdate: validateBalancerAddresses, warningsOnUpdate: balancerWarnings }),
  ],
  table: defineTable<networkingv1.Ingress>([
    name,
    [column("Class"), ({ spec }) => spec?.ingressClassName ?? "<none>"],
    [column("Hosts"), formatHosts],
    [
      column("Address"),
      ({ status }) => [...new Set(status?.loadBalancer?.ingress?.flatMap((point) => point.ip || point.hostname || []))].sort().join(","),
    ],
    [column("Ports"), ({ spec }) => ((spec?.tls ?? []).length > 0 ? "80, 443" : "80")],
    age,
  ]),
});

function formatHosts({ spec }: networkingv1.Ingress): string {
  const rules = spec?.rules ?? [];
  const shown = rules.filter(({ host }) => host).slice(0, 3);
  const more = shown.length === 3 && shown[2] !== rules.at(-1) ? ` + ${rules.length - 3} more...` : "";
  return shown.map(({ host }) => host).join(",") + more || "*";
}

function classWarnings({ metadata, spec }: networkingv1.Ingress): string[] {
  const key = "kubernetes.io/ingress.class";
  if (metadata?.annotations?.[key] === undefined || spec?.ingressClassName !== undefined) return [];
  return [`annotation "${key}" is deprecated, please use 'spec.ingressClassName' instead`];
}

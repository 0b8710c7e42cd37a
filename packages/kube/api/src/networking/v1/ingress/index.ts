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
      ({ status }) =>
        (status?.loadBalancer?.ingress ?? [])
          .map((point) => point.ip || point.hostname || "")
          .sort()
          .join(","),
    ],
    [column("Ports"), ({ spec }) => ((spec?.tls ?? []).length > 0 ? "80, 443" : "80")],
    age,
  ]),
});

function formatHosts({ spec }: networkingv1.Ingress): string {
  const hosts = (spec?.rules ?? []).map((rule) => rule.host || "*");
  if (hosts.length === 0) return "*";
  return hosts.length > 3 ? `${hosts.slice(0, 3).join(",")} + ${hosts.length - 3} more...` : hosts.join(",");
}

function classWarnings({ metadata, spec }: networkingv1.Ingress): string[] {
  const key = "kubernetes.io/ingress.class";
  if (metadata?.annotations?.[key] === undefined || spec?.ingressClassName !== undefined) return [];
  return [`annotation "${key}" is deprecated, please use 'spec.ingressClassName' instead`];
}

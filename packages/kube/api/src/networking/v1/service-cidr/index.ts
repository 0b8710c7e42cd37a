import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { validateServiceCIDR } from "../class-validation.js";

const gvk = { group: "networking.k8s.io", version: "v1", kind: "ServiceCIDR" } as const;

export const serviceCIDR = defineResource<networkingv1.ServiceCIDR>({
  gvk,
  plural: "servicecidrs",
  scope: "Cluster",
  storageVersionHash: "gNLvruQhW2g=",
  strategy: withStatus<networkingv1.ServiceCIDR>({
    validateCreate: (object) => validateServiceCIDR(object),
    validateUpdate: validateServiceCIDR,
  }),
  subresources: [statusSubresource(gvk, { keepMetadata: "all" })],
  table: defineTable<networkingv1.ServiceCIDR>([name, [column("CIDRs"), ({ spec }) => (spec?.cidrs ?? []).join(",")], age]),
});

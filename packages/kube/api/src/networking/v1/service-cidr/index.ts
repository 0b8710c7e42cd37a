import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { validateServiceCIDR } from "../class-validation.js";

const gvk = { group: "networking.k8s.io", version: "v1", kind: "ServiceCIDR" } as const;
const wipingStatus = withStatus<networkingv1.ServiceCIDR>({});

export const serviceCIDR = defineResource<networkingv1.ServiceCIDR>({
  gvk,
  plural: "servicecidrs",
  scope: "Cluster",
  storageVersionHash: "gNLvruQhW2g=",
  strategy: {
    ...wipingStatus,
    prepareForCreate(object, context) {
      if (hasFeature("ServiceCIDRStatusFieldWiping")) wipingStatus.prepareForCreate?.(object, context);
    },
    prepareForUpdate(object, old, context) {
      if (hasFeature("ServiceCIDRStatusFieldWiping")) wipingStatus.prepareForUpdate?.(object, old, context);
    },
    validateCreate: (object) => validateServiceCIDR(object),
    validateUpdate: validateServiceCIDR,
  },
  subresources: [statusSubresource(gvk, { keepMetadata: "all" })],
  table: defineTable<networkingv1.ServiceCIDR>([name, [column("CIDRs"), ({ spec }) => (spec?.cidrs ?? []).join(",")], age]),
});

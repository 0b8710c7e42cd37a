// No Service takes over an address that may be somebody else's. Those that are there may stay, and go.
// Source: plugin/pkg/admission/network/denyserviceexternalips.
import { newForbidden } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { AdmissionPlugin } from "../ports.js";
import { isMadeOrChanged } from "./pod-write.js";

export const denyExternalIPs: AdmissionPlugin = {
  name: "DenyServiceExternalIPs",
  handles: isMadeOrChanged,
  validate: ({ resource, subresource, name, object, oldObject }) => {
    if (resource.group !== "" || resource.resource !== "services" || subresource !== "") return;
    const addressesOf = (service: unknown): readonly string[] => (service as corev1.Service | undefined)?.spec?.externalIPs ?? [];
    const known = new Set(addressesOf(oldObject));
    if (addressesOf(object).some((address) => !known.has(address)))
      throw newForbidden(resource, name, "Use of external IPs is denied by admission control");
  },
};

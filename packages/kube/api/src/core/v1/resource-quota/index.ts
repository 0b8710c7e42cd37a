import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { roundResourceList } from "../resources/amounts.js";
import { quotaWarnings, validateQuota, validateQuotaStatus, validateQuotaUpdate } from "./validation.js";

const gvk = { group: "", version: "v1", kind: "ResourceQuota" } as const;

export const resourceQuota = defineResource<corev1.ResourceQuota>({
  gvk,
  plural: "resourcequotas",
  shortNames: ["quota"],
  scope: "Namespaced",
  storageVersionHash: "8uhSgffRX6w=",
  defaults({ spec, status }) {
    for (const amounts of [spec?.hard, status?.hard, status?.used]) roundResourceList(amounts);
  },
  strategy: withStatus({ validateCreate: validateQuota, validateUpdate: validateQuotaUpdate, warningsOnCreate: quotaWarnings }),
  subresources: [statusSubresource(gvk, { validateUpdate: validateQuotaStatus })],
  returnsDeletedObject: true,
  table: defineTable<corev1.ResourceQuota>([
    name,
    [
      column("Request", { description: "Used and allowed requests, and counts of objects." }),
      (object) => formatUse(object, (resource) => !resource.startsWith("limits.")),
    ],
    [
      column("Limit", { description: "Used and allowed limits." }),
      (object) => formatUse(object, (resource) => resource.startsWith("limits.")),
    ],
    age,
  ]),
});

function formatUse({ status }: corev1.ResourceQuota, wanted: (resource: string) => boolean): string {
  return Object.keys(status?.hard ?? {})
    .filter(wanted)
    .sort()
    .map((resource) => `${resource}: ${status?.used?.[resource] ?? "0"}/${status?.hard?.[resource] ?? ""}`)
    .join(", ");
}

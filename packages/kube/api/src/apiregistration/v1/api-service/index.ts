import {
  age,
  column,
  defineResource,
  defineTable,
  formatTime,
  name,
  nameIsPathSegment,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { apiregistrationv1 } from "@lenj/proto/k8s";
import { validateAPIService, validateAPIServiceStatus } from "./validation.js";

const gvk = { group: "apiregistration.k8s.io", version: "v1", kind: "APIService" } as const;

export const apiService = defineResource<apiregistrationv1.APIService>({
  gvk,
  plural: "apiservices",
  scope: "Cluster",
  storageVersionHash: "InPBPD7+PqM=",
  categories: ["api-extensions"],
  allowUnconditionalUpdate: false,
  storage: { prefix: "apiregistration.k8s.io/apiservices" },
  // The core group's ends with a dot.
  validateName: nameIsPathSegment,
  defaults: ({ spec }) => void (spec?.service && (spec.service.port ??= 443)),
  strategy: withStatus({
    validateCreate: validateAPIService,
    validateUpdate: validateAPIService,
    // Without a service the api-server itself answers, so there is nobody to ask first.
    prepareForCreate: (object, { clock }) => {
      if (object.spec?.service === undefined) object.status = { conditions: [locallyAvailable(formatTime(clock.wallMs()))] };
    },
  }),
  subresources: [
    statusSubresource(gvk, {
      keepMetadata: ["labels", "annotations", "finalizers", "ownerReferences"],
      validateUpdate: validateAPIServiceStatus,
    }),
  ],
  table: defineTable<apiregistrationv1.APIService>([
    name,
    [
      column("Service"),
      ({ spec }) => (spec?.service === undefined ? "Local" : `${spec.service.namespace ?? ""}/${spec.service.name ?? ""}`),
    ],
    [column("Available"), formatAvailable],
    age,
  ]),
});

function locallyAvailable(lastTransitionTime: string): apiregistrationv1.APIServiceCondition {
  return { type: "Available", status: "True", lastTransitionTime, reason: "Local", message: "Local APIServices are always available" };
}

function formatAvailable({ status }: apiregistrationv1.APIService): string {
  const condition = status?.conditions?.find(({ type }) => type === "Available");
  if (condition === undefined) return "Unknown";
  return condition.status === "True" ? "True" : `${condition.status} (${condition.reason ?? ""})`;
}

import {
  age,
  column,
  defineResource,
  defineTable,
  FieldPath,
  name,
  statusSubresource,
  validateImmutable,
  withStatus,
} from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { defaultRequests, validateDeviceClaim } from "../validation.js";
import { dropStatusOfReturnedDevices, validateClaimStatus } from "./status.js";

const gvk = { group: "resource.k8s.io", version: "v1", kind: "ResourceClaim" } as const;

export const resourceClaim = defineResource<resourcev1.ResourceClaim>({
  gvk,
  plural: "resourceclaims",
  scope: "Namespaced",
  storageVersionHash: "wgAZaHcZxUg=",
  returnsDeletedObject: true,
  defaults: ({ spec }) => defaultRequests(spec?.devices),
  strategy: withStatus({
    validateCreate: ({ spec }) => validateDeviceClaim(spec?.devices ?? {}, FieldPath.of("spec", "devices")),
    validateUpdate: (claim, old) => validateImmutable(claim.spec, old.spec, FieldPath.of("spec")),
  }),
  subresources: [
    statusSubresource(gvk, {
      keepMetadata: "all",
      prepareForUpdate: dropStatusOfReturnedDevices,
      validateUpdate: validateClaimStatus,
    }),
  ],
  table: defineTable<resourcev1.ResourceClaim>([
    name,
    [
      column("State"),
      ({ metadata, status }) =>
        [
          metadata?.deletionTimestamp && "deleted",
          status?.allocation === undefined ? !metadata?.deletionTimestamp && "pending" : "allocated",
          (status?.reservedFor ?? []).length > 0 && "reserved",
        ]
          .filter(Boolean)
          .join(","),
    ],
    age,
  ]),
});

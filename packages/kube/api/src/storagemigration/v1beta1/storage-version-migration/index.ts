import { column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { storagemigrationv1beta1 } from "@lenj/proto/k8s";
import { validateMigration, validateMigrationStatus } from "./validation.js";

const gvk = { group: "storagemigration.k8s.io", version: "v1beta1", kind: "StorageVersionMigration" } as const;
type Migration = storagemigrationv1beta1.StorageVersionMigration;

export const storageVersionMigration = defineResource<Migration>({
  gvk,
  plural: "storageversionmigrations",
  scope: "Cluster",
  storageVersionHash: "pCjmmKOkLy4=",
  allowUnconditionalUpdate: false,
  strategy: withStatus<Migration>({ validateCreate: (object) => validateMigration(object), validateUpdate: validateMigration }),
  subresources: [statusSubresource<Migration>(gvk, { keepMetadata: "all", validateUpdate: validateMigrationStatus })],
  table: defineTable<Migration>([
    name,
    [column("Resource"), ({ spec }) => [spec?.resource?.resource, spec?.resource?.group].filter((part) => part).join(".")],
    [
      column("Status"),
      ({ status }) =>
        status?.conditions?.findLast(({ type, status: is }) => is === "True" && ["Running", "Failed", "Succeeded"].includes(type))?.type ??
        "Unknown",
    ],
  ]),
});

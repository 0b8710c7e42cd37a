import { defineVersion } from "@lenj/apimachinery";
import type { storagemigrationv1 } from "@lenj/proto/k8s";
import { storageVersionMigration as stored } from "../../v1beta1/storage-version-migration/index.js";

/** The two versions have the same fields. */
export const storageVersionMigration = defineVersion<storagemigrationv1.StorageVersionMigration>(stored, "v1", {
  toStorage: (object) => ({ ...object, apiVersion: "storagemigration.k8s.io/v1beta1" }),
  fromStorage: (object) => ({ ...object, apiVersion: "storagemigration.k8s.io/v1" }),
});

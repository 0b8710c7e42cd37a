import { actionSubresource, age, defineResource, defineTable, FieldPath, name } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { annotationWarnings } from "../../../validation/warnings.js";

export const serviceAccount = defineResource<corev1.ServiceAccount>({
  gvk: { group: "", version: "v1", kind: "ServiceAccount" },
  plural: "serviceaccounts",
  shortNames: ["sa"],
  scope: "Namespaced",
  storageVersionHash: "pbx9ZvyFpBE=",
  strategy: {
    prepareForCreate: keepSecretNames,
    prepareForUpdate: keepSecretNames,
    warningsOnCreate: warningsOf,
    warningsOnUpdate: (account, old) => (warningsOf(old).length === 0 ? warningsOf(account) : []),
  },
  subresources: [actionSubresource("token", { group: "authentication.k8s.io", version: "v1", kind: "TokenRequest" }, ["create"], true)],
  returnsDeletedObject: true,
  table: defineTable<corev1.ServiceAccount>([name, age]),
});

function keepSecretNames(account: corev1.ServiceAccount): void {
  if (account.secrets !== undefined) account.secrets = account.secrets.map(({ name }) => (name ? { name } : {}));
}

function warningsOf({ metadata }: corev1.ServiceAccount): string[] {
  return annotationWarnings(metadata?.annotations, FieldPath.of("metadata", "annotations"), {
    "kubernetes.io/enforce-mountable-secrets": "deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets",
  });
}

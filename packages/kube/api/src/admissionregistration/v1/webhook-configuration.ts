// Mutating and validating webhook configurations differ in one field.
import { age, column, defineResource, defineTable, name, type ResourceDeclaration, specChangesStrictly } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { reservingStaticNames } from "./static-names.js";
import { validateWebhooks } from "./webhook-validation.js";

export const defineWebhookConfiguration = <
  T extends admissionregistrationv1.MutatingWebhookConfiguration | admissionregistrationv1.ValidatingWebhookConfiguration,
>(
  kind: string,
  storageVersionHash: string,
): ResourceDeclaration<T> =>
  defineResource<T>({
    gvk: { group: "admissionregistration.k8s.io", version: "v1", kind },
    plural: `${kind.toLowerCase()}s`,
    scope: "Cluster",
    storageVersionHash,
    categories: ["api-extensions"],
    hasGeneration: true,
    generationChanges: specChangesStrictly,
    allowUnconditionalUpdate: false,
    defaults({ webhooks }) {
      for (const webhook of webhooks ?? []) {
        webhook.failurePolicy ??= "Fail";
        webhook.matchPolicy ??= "Equivalent";
        webhook.namespaceSelector ??= {};
        webhook.objectSelector ??= {};
        webhook.timeoutSeconds ??= 10;
        if (kind.startsWith("Mutating")) (webhook as admissionregistrationv1.MutatingWebhook).reinvocationPolicy ??= "Never";
        for (const rule of webhook.rules ?? []) rule.scope ??= "*";
        if (webhook.clientConfig?.service !== undefined) webhook.clientConfig.service.port ??= 443;
      }
    },
    strategy: reservingStaticNames<T>({
      validateCreate: (object) => validateWebhooks(object),
      validateUpdate: (object, old) => validateWebhooks(object, old),
    }),
    table: defineTable<T>([name, [column("Webhooks", { type: "integer" }), ({ webhooks }) => (webhooks ?? []).length], age]),
  });

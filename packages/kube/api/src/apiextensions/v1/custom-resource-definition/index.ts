import { defineResource, statusSubresource, withStatus } from "@lenj/apimachinery";
import { type JSONSchemaProps, unrecognizedFormats } from "@lenj/apimachinery/schema";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { fromBeta } from "./stored-form.js";
import { validateDefinition, validateDefinitionInSteps, validateDefinitionStatus } from "./validation.js";

const gvk = { group: "apiextensions.k8s.io", version: "v1", kind: "CustomResourceDefinition" } as const;

export const customResourceDefinition = defineResource<apiextensionsv1.CustomResourceDefinition>({
  gvk,
  plural: "customresourcedefinitions",
  scope: "Cluster",
  storageVersionHash: "jfWCUB31mvA=",
  shortNames: ["crd", "crds"],
  categories: ["api-extensions"],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  storage: { prefix: "apiextensions.k8s.io/customresourcedefinitions", upgrade: fromBeta },
  defaults(object) {
    const { spec } = object;
    if (spec === undefined) return;
    if (spec.names !== undefined) {
      spec.names.singular ||= (spec.names.kind ?? "").toLowerCase();
      if (spec.names.kind) spec.names.listKind ||= `${spec.names.kind}List`;
    }
    const stored = spec.versions?.find((version) => version.storage)?.name;
    if (stored !== undefined && !object.status?.storedVersions?.length) object.status = { ...object.status, storedVersions: [stored] };
    spec.conversion ??= { strategy: "None" };
    const { clientConfig, conversionReviewVersions } = spec.conversion.webhook ?? {};
    if (clientConfig === undefined && (conversionReviewVersions ?? []).length === 0) delete spec.conversion.webhook;
    if (spec.conversion.webhook?.clientConfig?.service !== undefined) spec.conversion.webhook.clientConfig.service.port ??= 443;
  },
  strategy: withStatus<apiextensionsv1.CustomResourceDefinition>({
    prepareForCreate(object) {
      const stored = object.spec?.versions?.find((version) => version.storage)?.name;
      object.status = { storedVersions: stored === undefined ? [] : [stored] };
    },
    prepareForUpdate(object, old) {
      // withStatus has put the old status back; a new storage version is noted in it at once.
      const stored = object.spec?.versions?.find((version) => version.storage)?.name;
      const known = old.status?.storedVersions ?? [];
      if (stored !== undefined && !known.includes(stored)) object.status = { ...object.status, storedVersions: [...known, stored] };
    },
    validateCreate: (object) => validateDefinition(object),
    validateUpdate: validateDefinition,
    validateInSteps: validateDefinitionInSteps,
    warningsOnCreate: formatWarnings,
    warningsOnUpdate(object, old) {
      const warnings = formatWarnings(object);
      const known = warnings.length === 0 ? [] : formatWarnings(old);
      return warnings.filter((warning) => !known.includes(warning));
    },
  }),
  subresources: [statusSubresource(gvk, { validateUpdate: validateDefinitionStatus })],
});

function formatWarnings({ spec }: apiextensionsv1.CustomResourceDefinition): string[] {
  if (!hasFeature("definitionsWarnOfFormats")) return [];
  const formats = (spec.versions ?? []).flatMap(({ schema }) =>
    unrecognizedFormats(
      (schema?.openAPIV3Schema ?? {}) as JSONSchemaProps,
      hasFeature("nameFormatsAreKnown") ? [] : ["k8s-long-name", "k8s-short-name"],
    ),
  );
  return [...new Set(formats)].map((format) => `unrecognized format ${JSON.stringify(format)}`);
}

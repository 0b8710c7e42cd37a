// Upstream stores a CRD as v1beta1, in which the spec holds what all versions have in common.
import type { KubernetesObject } from "@lenj/apimachinery";

type Part = Readonly<Record<string, unknown>>;

interface BetaVersion extends Part {
  readonly additionalPrinterColumns?: readonly Part[] | undefined;
}

interface BetaSpec extends BetaVersion {
  readonly versions?: readonly BetaVersion[];
  readonly conversion?: Part;
}

export function fromBeta(object: KubernetesObject): KubernetesObject {
  const { version, versions, validation, subresources, additionalPrinterColumns, selectableFields, conversion, ...rest } = (
    object as { spec: BetaSpec }
  ).spec;
  const common: BetaVersion = { schema: validation, subresources, additionalPrinterColumns, selectableFields };
  const { strategy = "None", webhookClientConfig: clientConfig, conversionReviewVersions } = conversion ?? {};
  const spec = {
    preserveUnknownFields: true,
    ...rest,
    versions: (versions ?? [{ name: version, served: true, storage: true }]).map((own) => {
      const all = { ...common, ...own };
      const columns = all.additionalPrinterColumns?.map(({ JSONPath, ...column }) => ({ ...column, jsonPath: JSONPath }));
      return { ...all, additionalPrinterColumns: columns };
    }),
    conversion: { strategy, webhook: { clientConfig, conversionReviewVersions } },
  };
  return { ...object, spec } as KubernetesObject;
}

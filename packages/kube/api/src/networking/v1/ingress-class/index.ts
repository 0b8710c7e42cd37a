import { age, column, defineResource, defineTable, name } from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { validateIngressClass } from "../class-validation.js";

const gvk = { group: "networking.k8s.io", version: "v1", kind: "IngressClass" } as const;

export const ingressClass = defineResource<networkingv1.IngressClass>({
  gvk,
  plural: "ingressclasses",
  scope: "Cluster",
  storageVersionHash: "l/iqIbDgFyQ=",
  hasGeneration: true,
  defaults({ spec }) {
    if (spec?.parameters !== undefined) spec.parameters.scope ??= "Cluster";
  },
  strategy: { validateCreate: (object) => validateIngressClass(object), validateUpdate: validateIngressClass },
  table: defineTable<networkingv1.IngressClass>([
    [name[0], formatName],
    [column("Controller"), ({ spec }) => spec?.controller ?? ""],
    [
      column("Parameters"),
      ({ spec }) =>
        spec?.parameters === undefined
          ? "<none>"
          : `${spec.parameters.kind}${spec.parameters.apiGroup ? `.${spec.parameters.apiGroup}` : ""}/${spec.parameters.name}`,
    ],
    age,
  ]),
});

function formatName({ metadata }: networkingv1.IngressClass): string {
  const isDefault = metadata?.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true";
  return `${metadata?.name ?? ""}${isDefault && hasFeature("ingressClassShowsDefault") ? " (default)" : ""}`;
}

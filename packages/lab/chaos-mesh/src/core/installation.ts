// The objects that add Chaos Mesh's API to a cluster. Pure.
import type { JSONSchemaProps } from "@lenj/apimachinery/schema";
import type { GroupVersionResource } from "@lenj/client";
import { chaosKinds, chaosSpecs, group, refusedKinds, resourceOf, version } from "./kinds.js";
import { scheduleSpec } from "./read.js";

export interface Installed {
  readonly resource: GroupVersionResource;
  readonly name: string;
  readonly body: object;
}

const anyObject = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
const condition = (type: string): string => `.status.conditions[?(@.type=="${type}")].status`;

/** The webhook comes first, so that no resource is stored without validation. */
export function installation(clientConfig: { readonly url: string; readonly caBundle: string }): Installed[] {
  const webhook = {
    name: "chaos-mesh.lenj.dev",
    clientConfig,
    admissionReviewVersions: ["v1"],
    sideEffects: "None",
    timeoutSeconds: 30,
    rules: [{ apiGroups: [group], apiVersions: [version], resources: ["*"], operations: ["CREATE", "UPDATE"] }],
    // Annotations and finalizers can be changed while the controller is down.
    matchConditions: [{ name: "spec-changes", expression: "oldObject == null || object.?spec != oldObject.?spec" }],
  };
  return [
    installed("admissionregistration.k8s.io", "ValidatingWebhookConfiguration", "lenj-chaos-mesh", { webhooks: [webhook] }),
    ...chaosKinds.map((kind) => {
      const { schema } = chaosSpecs[kind];
      const action = schema.properties?.["action"] && { action: ".spec.action" };
      return definition(kind, schema, { ...action, duration: ".spec.duration", injected: condition("AllInjected") });
    }),
    definition("Schedule", scheduleSpec.schema, { schedule: ".spec.schedule", type: ".spec.type" }),
    ...refusedKinds.map((kind) => definition(kind, { ...anyObject, description: "Lenj does not support this kind." }, {})),
  ];
}

function definition(kind: string, spec: JSONSchemaProps, columns: Readonly<Record<string, string>>): Installed {
  const { resource: plural } = resourceOf(kind);
  const served = {
    name: version,
    served: true,
    storage: true,
    subresources: { status: {} },
    schema: { openAPIV3Schema: { type: "object", properties: { spec, status: anyObject } } },
    additionalPrinterColumns: [
      ...Object.entries(columns).map(([name, jsonPath]) => ({ name, type: "string", jsonPath })),
      { name: "age", type: "date", jsonPath: ".metadata.creationTimestamp" },
    ],
  };
  const names = { kind, plural, ...(!refusedKinds.includes(kind) && { categories: ["chaos"] }) };
  const content = { spec: { group, names, scope: "Namespaced", versions: [served] } };
  return installed("apiextensions.k8s.io", "CustomResourceDefinition", `${plural}.${group}`, content);
}

const installed = (apiGroup: string, kind: string, name: string, content: object): Installed => ({
  resource: { ...resourceOf(kind), group: apiGroup, version: "v1" },
  name,
  body: { apiVersion: `${apiGroup}/v1`, kind, metadata: { name }, ...content },
});

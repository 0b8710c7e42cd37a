import { defineResource, scaleSubresource, semanticEqual, specChanges, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { appsv1 } from "@lenj/proto/k8s";
import { podTemplateWarnings } from "../../../core/v1/pod-spec/warnings.js";
import { scaleSelector } from "../../../table/scale-selector.js";
import { specWarnings } from "../../../validation/warnings.js";
import { setDeploymentDefaults } from "./defaults.js";
import { deploymentTable } from "./table.js";
import { validateDeployment, validateDeploymentStatus, validateDeploymentUpdate } from "./validation.js";

const gvk = { group: "apps", version: "v1", kind: "Deployment" } as const;

export const deployment = defineResource<appsv1.Deployment>({
  gvk,
  plural: "deployments",
  shortNames: ["deploy"],
  categories: ["all"],
  scope: "Namespaced",
  storageVersionHash: "8aSe+NMegvE=",
  hasGeneration: true,
  blank: { spec: { replicas: 0 } },
  // Annotations count, because they are copied to the replica sets.
  generationChanges: (object, old) =>
    specChanges(object, old) || !semanticEqual(object.metadata?.annotations ?? {}, old.metadata?.annotations ?? {}),
  defaults: setDeploymentDefaults,
  strategy: withStatus({
    validateCreate: validateDeployment,
    validateUpdate: validateDeploymentUpdate,
    ...specWarnings(({ spec }: appsv1.Deployment) => podTemplateWarnings(spec?.template), { hasName: true }),
  }),
  subresources: [
    statusSubresource(gvk, { keepMetadata: ["labels"], validateUpdate: validateDeploymentStatus }),
    scaleSubresource({
      replicas: ({ spec }) => spec?.replicas ?? 0,
      setReplicas: (object, replicas) => void (object.spec && (object.spec.replicas = replicas)),
      statusReplicas: ({ status }) => status?.replicas ?? 0,
      selector: ({ spec }) => scaleSelector(spec?.selector),
    }),
  ],
  table: deploymentTable,
});

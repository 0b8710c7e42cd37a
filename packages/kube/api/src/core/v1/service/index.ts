import {
  actionSubresource,
  coreUnknownFieldLabel,
  defineResource,
  nameIsDNS1035Label,
  nameIsDNSLabel,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { alwaysWarnings } from "../../../validation/warnings.js";
import { setServiceDefaults } from "./defaults.js";
import { balancerWarnings, setIPModes, validateServiceStatus } from "./load-balancer-status.js";
import { dropUnused } from "./strategy.js";
import { serviceTable } from "./table.js";
import { validateClusterIPs, validateService, validateServiceUpdate } from "./validation.js";
import { serviceWarnings } from "./warnings.js";

const gvk = { group: "", version: "v1", kind: "Service" } as const;

/** Cluster addresses and node ports are allocated by the api-server between defaulting and validation. */
export const service = defineResource<corev1.Service>({
  gvk,
  plural: "services",
  shortNames: ["svc"],
  categories: ["all"],
  scope: "Namespaced",
  storage: { prefix: "services/specs" },
  storageVersionHash: "0/CO1lhkEBI=",
  allowCreateOnUpdate: true,
  validateName: (name, isPrefix) => (hasFeature("RelaxedServiceNameValidation") ? nameIsDNSLabel : nameIsDNS1035Label)(name, isPrefix),
  defaults: setServiceDefaults,
  decorate(object) {
    const { internalTrafficPolicy, ...rest } = object.spec ?? {};
    const spec = rest.type === "ExternalName" && internalTrafficPolicy !== undefined ? rest : object.spec;
    if (spec?.clusterIP && !spec.clusterIPs?.length) return { ...object, spec: { ...spec, clusterIPs: [spec.clusterIP] } };
    return spec === rest ? { ...object, spec } : undefined;
  },
  strategy: withStatus({
    prepareForCreate({ spec }) {
      // Old clients know the single field only.
      if (spec?.clusterIP && (spec.clusterIPs ?? []).length === 0) spec.clusterIPs = [spec.clusterIP];
    },
    prepareForUpdate(object, old) {
      dropUnused(object, old);
      if (object.spec?.type !== "LoadBalancer") object.status = { ...object.status, loadBalancer: {} };
    },
    validateEarly: ({ spec = {} }) => validateClusterIPs(spec),
    validateCreate: validateService,
    validateUpdate: validateServiceUpdate,
    ...alwaysWarnings(serviceWarnings),
  }),
  subresources: [
    actionSubresource("proxy", { group: "", version: "v1", kind: "ServiceProxyOptions" }, ["create", "delete", "get", "patch", "update"]),
    statusSubresource<corev1.Service>(gvk, {
      prepareForUpdate: setIPModes,
      validateUpdate: validateServiceStatus,
      warningsOnUpdate: balancerWarnings,
    }),
  ],
  selectableFields: [
    { label: "spec.clusterIP", value: ({ spec }) => spec?.clusterIP ?? "" },
    { label: "spec.type", value: ({ spec }) => spec?.type ?? "" },
  ],
  unknownFieldLabel: coreUnknownFieldLabel,
  returnsDeletedObject: true,
  table: serviceTable,
});

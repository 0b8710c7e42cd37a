import {
  actionSubresource,
  coreUnknownFieldLabel,
  defineResource,
  objectSubresource,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { annotateAppArmorProfiles } from "../pod-spec/apparmor-annotations.js";
import { podWarnings } from "../pod-spec/warnings.js";
import { setPodDefaults } from "./defaults.js";
import { podStatusWarnings, validatePodStatusUpdate } from "./status-validation.js";
import { ephemeralContainersStrategy, podGracePeriodSeconds, prepareNewPod, preparePodStatus, resizeStrategy } from "./strategy.js";
import { podTable } from "./table.js";
import { validatePodUpdate } from "./update-validation.js";
import { validatePod } from "./validation.js";

const gvk = { group: "", version: "v1", kind: "Pod" } as const;
const options = (kind: string) => ({ group: "", version: "v1", kind });

export const pod = defineResource<corev1.Pod>({
  gvk,
  plural: "pods",
  shortNames: ["po"],
  categories: ["all"],
  scope: "Namespaced",
  storageVersionHash: "xPOwRZ+Yhw8=",
  hasGeneration: true,
  defaults: setPodDefaults,
  strategy: {
    ...withStatus<corev1.Pod>({}),
    // It reads the QoS class in the status that it replaces.
    prepareForCreate: prepareNewPod,
    validateCreate: validatePod,
    validateUpdate: validatePodUpdate,
    warningsOnCreate: podWarnings,
    canonicalize: annotateAppArmorProfiles,
  },
  subresources: [
    actionSubresource("attach", options("PodAttachOptions"), ["create", "get"]),
    actionSubresource("binding", options("Binding"), ["create"]),
    objectSubresource("ephemeralcontainers", gvk, ephemeralContainersStrategy),
    actionSubresource("eviction", { group: "policy", version: "v1", kind: "Eviction" }, ["create"], true),
    actionSubresource("exec", options("PodExecOptions"), ["create", "get"]),
    actionSubresource("log", gvk, ["get"]),
    actionSubresource("portforward", options("PodPortForwardOptions"), ["create", "get"]),
    actionSubresource("proxy", options("PodProxyOptions"), ["create", "delete", "get", "patch", "update"]),
    objectSubresource("resize", gvk, resizeStrategy),
    statusSubresource(gvk, {
      keepMetadata: ["ownerReferences", "deletionTimestamp"],
      prepareForUpdate: preparePodStatus,
      validateUpdate: validatePodStatusUpdate,
      warningsOnUpdate: podStatusWarnings,
    }),
  ],
  selectableFields: [
    { label: "spec.nodeName", isIndexed: true, value: ({ spec }) => spec?.nodeName ?? "" },
    { label: "spec.host", value: ({ spec }) => spec?.nodeName ?? "" },
    { label: "spec.restartPolicy", value: ({ spec }) => spec?.restartPolicy ?? "" },
    { label: "spec.schedulerName", value: ({ spec }) => spec?.schedulerName ?? "" },
    { label: "spec.serviceAccountName", value: ({ spec }) => spec?.serviceAccountName ?? "" },
    { label: "spec.hostNetwork", value: ({ spec }) => String(spec?.hostNetwork ?? false) },
    { label: "status.phase", value: ({ status }) => status?.phase ?? "" },
    { label: "status.podIP", value: ({ status }) => status?.podIPs?.[0]?.ip ?? status?.podIP ?? "" },
    // Upstream accepts this label, and gives it no value.
    { label: "status.podIPs", value: () => "" },
    { label: "status.nominatedNodeName", value: ({ status }) => status?.nominatedNodeName ?? "" },
  ],
  unknownFieldLabel: coreUnknownFieldLabel,
  gracefulDeletion: { gracePeriodSeconds: podGracePeriodSeconds },
  returnsDeletedObject: true,
  table: podTable,
});
